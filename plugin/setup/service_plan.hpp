// SPDX-License-Identifier: BSD-3-Clause
// The part of a set-up that makes services leave a node without network (doc/admin/services.md).
// Pure functions; thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

// The table [paths] of a new set-up.
std::string paths_section(const plan_facts& input, bool with_quorum);

// Those that get a rule unless it would move something: a cluster that has older agents must ask.
std::vector<service> services_to_rule(const plan_facts& input);
// `has_acted`: the steps before it may have mended what made an agent fail.
setup_step agent_step(const plan_facts& input, bool with_quorum, bool has_acted);

// Adds to the price and the notes. `config` and `conf` are as planned.
void describe_services(const plan_facts& input, const host_config& config,
                       const corosync::corosync_conf& conf, setup_plan& plan);

}  // namespace diskhb::cli
