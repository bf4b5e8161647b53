// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/agent_files.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "base/content_of.hpp"
#include "plugin/host/network_record.hpp"

namespace diskhb::pacemaker {

std::vector<std::string> agent_states_with(const std::string& suffix) {
    std::vector<std::string> states;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(agent_folder, error)) {
        const std::string name = entry.path().filename();
        if (name.starts_with("diskhb-") && name.ends_with(".state" + suffix)) {
            states.push_back(std::filesystem::path(entry.path()).replace_extension());
        }
    }
    return states;
}

bool is_started(const model::agent_resource& resource) {
    std::error_code error;
    return std::filesystem::exists(fmt::format("{}/diskhb-{}-{}.state", agent_folder,
                                               name_of(resource.agent.kind), resource.instance),
                                   error);
}

std::string result_path(const std::string& instance) {
    return std::filesystem::path(daemon::standby_memory_path)
        .replace_filename(instance + ".result");
}

std::vector<pid_t> kept_copy_daemons() {
    std::vector<pid_t> found;
    for (const std::string& state : agent_states_with(".pid")) {
        const auto pid =
            static_cast<pid_t>(std::strtol(content_of(state + ".pid").c_str(), nullptr, 10));
        // Another program may have got the id meanwhile.
        if (std::error_code error;
            !std::filesystem::exists(state, error) && pid > 1 &&
            content_of(fmt::format("/proc/{}/comm", pid)) == "diskhb-copyd\n") {
            found.push_back(pid);
        }
    }
    return found;
}

}  // namespace diskhb::pacemaker
