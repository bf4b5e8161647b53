// SPDX-License-Identifier: BSD-3-Clause
// The steps that close the gaps of a round, in their order. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::setup {

// For the volumes that the command names, and that are still empty.
std::vector<plan::setup_action> format_actions(const plan::plan_facts& input);
std::string format_text(const plan::plan_facts& input, const plan::setup_plan& plan);

// Sets the steps of `round.plan`, and what undoes them. Throws setup_error.
void add_steps(plan_round& round);

// What must hold before each step that takes something out.
plan::precondition guard_of(const plan_round& round);

}  // namespace diskhb::setup
