// SPDX-License-Identifier: BSD-3-Clause
// The part of a set-up that makes services leave a node without network (doc/admin/services.md).
// Pure functions; thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

// The table [paths] of a new set-up.
std::string paths_section(const plan_facts& input, bool with_quorum);

// The rules come only with the agent. So an older cluster gets none unasked, and a rule that was
// deleted stays so.
bool creates_ring_agent(const plan_facts& input);
std::vector<setup_action> create_rules(const plan_facts& input);

// Adds to the price and the notes. `config` and `conf` are as planned.
void describe_services(const plan_facts& input, const host_config& config,
                       const corosync::corosync_conf& conf, setup_plan& plan);

}  // namespace diskhb::cli
