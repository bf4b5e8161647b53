// SPDX-License-Identifier: BSD-3-Clause
// The value of the key `services` that a node shall have, and whether it gets the resource agents.
// These throw setup_error. They may look at paths. Thread-safe.
#pragma once

#include "plugin/plan/plan_facts.hpp"

namespace diskhb::pacemaker {

// Whether Pacemaker or Proxmox VE manages the services.
bool has_manager(const plan::plan_facts& input);

// Keeps --no-agents for later repairs. It is a comment, since version 0.6.0 refuses a new key.
inline constexpr const char* no_agents_line =
    "# --no-agents: while this line is here, a repair creates no resource agents.\n";
// Whether the cluster has no agents, and the option or that line says that it gets none.
bool has_declined_agents(const plan::plan_facts& input);
// The value of the key `services` when the plan has run; empty if it stays unset.
std::string planned_service_rule(const plan::plan_facts& input);
bool changes_service_rule(const plan::plan_facts& input);
// Whether an option changes it for a cluster that has its rings already.
bool switches_service_rule(const plan::plan_facts& input);
// Whether that value closes the ring.
bool will_follow_network(const plan::plan_facts& input);
// Whether the agents are left out, since some node lacks their package.
bool does_without_agents(const plan::plan_facts& input);

}  // namespace diskhb::pacemaker
