// SPDX-License-Identifier: BSD-3-Clause
// The two sides of the planner's comparison: the layout that a node shall have, by its files and
// the options, and what it has. These throw setup_error. They may look at paths. Thread-safe.
#pragma once

#include "plugin/pacemaker/setup/wanted_services.hpp"
#include "plugin/ring/setup/wanted_rings.hpp"

namespace diskhb::setup {

// Empty for a removal.
health::layout wanted_layout(const plan::plan_facts& input);
// What remains of the present layout when the surplus is out.
health::layout kept_layout(const plan::plan_facts& input);
health::node_state present_state(const plan::plan_facts& input);

}  // namespace diskhb::setup
