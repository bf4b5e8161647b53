// SPDX-License-Identifier: BSD-3-Clause
// The part of a set-up that makes services leave a node without network (doc/admin/outages.md).
// Pure functions; thread-safe.
#pragma once

#include "plugin/config/path_rules.hpp"
#include "plugin/plan/plan.hpp"

namespace diskhb::cli {

// They go only when all nodes have the key, so these must act together.
bool deletes_former_rules(const plan_facts& input);

// `has_acted`: the steps before it may have mended what made an agent fail.
setup_step agent_step(const plan_facts& input, const word_list& wanted, bool has_acted);

// Adds to the price and the notes. `rules` are as planned.
void describe_services(const plan_facts& input, const ringd::path_rules& rules, setup_plan& plan);

}  // namespace diskhb::cli
