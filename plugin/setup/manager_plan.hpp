// SPDX-License-Identifier: BSD-3-Clause
// What the plan says about a lost carrier. A pure function.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

void describe_managers(const plan::manager_facts& facts, plan::setup_plan& plan);

}  // namespace diskhb::setup
