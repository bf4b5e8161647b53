// SPDX-License-Identifier: BSD-3-Clause
// The part of a set-up that makes services leave a node without network (doc/admin/outages.md).
// Pure functions; thread-safe.
#pragma once

#include "plugin/config/path_rules.hpp"
#include "plugin/plan/plan.hpp"

namespace diskhb::pacemaker {

// They go only when all nodes have the key, so these must act together.
bool deletes_former_rules(const plan::plan_facts& input);

// `has_acted`: the steps before it may have mended what made an agent fail.
plan::setup_step agent_step(const plan::plan_facts& input, const plan::word_list& wanted,
                            bool has_acted);

// Adds to the price and the notes. `rules` are as planned.
void describe_services(const plan::plan_facts& input, const config::path_rules& rules,
                       plan::setup_plan& plan);

}  // namespace diskhb::pacemaker
