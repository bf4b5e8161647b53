// SPDX-License-Identifier: BSD-3-Clause
// Gathers the facts for a plan, and changes nothing. Not thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

// Throws setup_error if a file or the volume cannot be read, or belongs to another cluster.
plan::plan_facts survey_for_plan(const plan::setup_wish& wish);

// Asks the running Corosync and diskhbd again.
void survey_running(plan::plan_facts& input);

}  // namespace diskhb::setup
