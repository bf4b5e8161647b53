// SPDX-License-Identifier: BSD-3-Clause
// The files that the unit shares with the resource agents (diskhb-attributes(8), "FILES").
#pragma once

#include "plugin/pacemaker/cib/pacemaker_agents.hpp"

namespace diskhb::pacemaker {

bool is_started(const agent_resource& resource);
// Has the line that the monitor reports.
std::string result_path(const std::string& instance);

}  // namespace diskhb::pacemaker
