// SPDX-License-Identifier: BSD-3-Clause
// Takes diskhb's agents and rules out of Pacemaker's configuration. Pure; thread-safe.
#pragma once

#include "plugin/plan/plan.hpp"

namespace diskhb::pacemaker {

// All of them, or only the agent of the quorum disk. Throws setup_error(exit_unsafe) if a resource
// of the owner's depends on one.
std::vector<plan::setup_action> delete_agents(const plan::plan_facts& input, bool is_all);

}  // namespace diskhb::pacemaker
