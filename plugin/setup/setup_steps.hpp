// SPDX-License-Identifier: BSD-3-Clause
// The steps that close the gaps of a round, in their order. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::cli {

// For the volumes that the command names, and that are still empty.
std::vector<setup_action> format_actions(const plan_facts& input);
std::string format_text(const plan_facts& input, const setup_plan& plan);

// Sets the steps of `round.plan`, and what undoes them. Throws setup_error.
void add_steps(plan_round& round);

// What must hold before each step that takes something out.
precondition guard_of(const plan_round& round);

}  // namespace diskhb::cli
