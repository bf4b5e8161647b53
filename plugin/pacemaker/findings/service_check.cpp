// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/service_check.hpp"

#include <fmt/format.h>

namespace diskhb::pacemaker {

std::vector<finding> service_notes(const control::services_status& services) {
    const auto why = services.no_evidence.value_or("");
    if (why.empty()) {
        return {};
    }
    return {{finding::severity::note,
             fmt::format("in a split, this node could not show that it reaches its clients{}: {}",
                         services.closes.value_or(false) ? ", so the ring would close" : "", why),
             "", "network"}};
}

std::vector<std::string> idle_keys_in(const cli::host_config& config) {
    std::vector<std::string> keys{"cut_off_after_s", "max_on_ring_s", "stop_deadline_s"};
    std::erase_if(keys, [&](const auto& key) { return !config.root["paths"][key]; });
    return keys;
}

std::vector<finding> check_idle_keys(const cli::host_config& config) {
    std::vector<finding> found;
    const auto add = [&](const std::string& text) {
        found.push_back({finding::severity::note, text,
                         "diskhb setup --apply brings diskhb.toml up to date", "configuration"});
    };
    if (config.root["paths"]["services"] == "auto") {
        add(R"(services = "auto" acts as "close")");
    }
    for (const auto& key : idle_keys_in(config)) {
        add(key +
            (key == "max_on_ring_s" ? " sets no time, but lets the ring close" : " has no effect"));
    }
    return found;
}

}  // namespace diskhb::pacemaker
