// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/agent_files.hpp"

#include <fmt/format.h>

#include <filesystem>

namespace diskhb::pacemaker {

bool is_started(const agent_resource& resource) {
    std::error_code error;
    return std::filesystem::exists(fmt::format("/run/resource-agents/diskhb-{}-{}.state",
                                               name_of(resource.agent.kind), resource.instance),
                                   error);
}

std::string result_path(const std::string& instance) {
    return fmt::format("/run/diskhb-attributes/{}.result", instance);
}

}  // namespace diskhb::pacemaker
