// SPDX-License-Identifier: BSD-3-Clause
// The files that the unit shares with the resource agents (diskhb-standby(8), "FILES").
#pragma once

#include "plugin/pacemaker/cib/pacemaker_agents.hpp"

namespace diskhb::pacemaker {

inline constexpr const char* agent_folder = "/run/resource-agents";

// The paths of the agents' state files, beside which there is a file with this suffix.
std::vector<std::string> agent_states_with(const std::string& suffix);
bool is_started(const model::agent_resource& resource);
// Has the line that the monitor reports.
std::string result_path(const std::string& instance);

// The processes of diskhb-copyd whose resource has been stopped in a standby of diskhb's.
std::vector<pid_t> kept_copy_daemons();

}  // namespace diskhb::pacemaker
