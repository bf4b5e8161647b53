// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/scheduling_config.hpp"

#include <algorithm>

#include "plugin/config/toml_section.hpp"

namespace diskhb::ringd {

namespace {

// Our threads must not take precedence over a Corosync with ordinary scheduling. And if Corosync
// occupies the only processor, the kernel leaves some time to ordinary threads, but none to
// real-time threads with a lower priority.
bool does_realtime_help(const corosync::corosync_conf& conf, const daemon::host_questions& host) {
    return conf.is_realtime() && host.processors > 1;
}

}  // namespace

void read_scheduling(const toml::table& root, const std::string& path,
                     const corosync::corosync_conf& conf, const daemon::host_questions& host,
                     daemon_config& config) {
    daemon::toml_section section(daemon::sub_table(root, path, "process"), "[process]", path);
    const auto realtime = section.boolean_or_auto("realtime");
    section.refuse_unknown_keys();
    config.realtime = realtime.value_or(false);
    if (realtime.value_or(does_realtime_help(conf, host))) {
        for (auto& ring : config.rings) {
            ring.engine.realtime_priority = daemon::realtime_priority;
        }
    }
}

const char* scheduling_text(const daemon_config& config) {
    if (config.realtime) {
        return "; real-time scheduling";
    }
    const bool is_for_rings = std::ranges::any_of(
        config.rings, [](const auto& ring) { return ring.engine.realtime_priority != 0; });
    return is_for_rings ? "; real-time scheduling for the rings" : "";
}

}  // namespace diskhb::ringd
