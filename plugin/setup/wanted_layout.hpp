// SPDX-License-Identifier: BSD-3-Clause
// The two sides of the planner's comparison: the layout that a node shall have, by its files and
// the options, and what it has. These throw setup_error. They may look at paths. Thread-safe.
#pragma once

#include "plugin/setup/wanted_rings.hpp"

namespace diskhb::cli {

// Empty for a removal.
health::layout wanted_layout(const plan_facts& input);
// What remains of the present layout when the surplus is out.
health::layout kept_layout(const plan_facts& input);
health::node_state present_state(const plan_facts& input);

bool is_first_setup(const plan_facts& input);

// Whether the cluster has a manager, and diskhb.toml does not say yet what its services do.
bool lacks_service_rule(const plan_facts& input);
// Whether the owner seems to do without the agents, since their package is not installed.
bool has_declined_agents(const plan_facts& input);
// The value for the key `services`; empty if that is not written now.
std::string new_service_rule(const plan_facts& input);
bool will_move_services(const plan_facts& input);

}  // namespace diskhb::cli
