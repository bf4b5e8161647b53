// SPDX-License-Identifier: BSD-3-Clause
// Looks at all volumes that a plan can concern, and changes nothing. Not thread-safe.
#pragma once

#include <map>

#include "plugin/plan/plan_facts.hpp"
#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

// Sets `volumes` and `seal`; needs `running`. Throws setup_error if a volume that the command
// names, or the only one, is closed to this user or belongs to another cluster. A named one
// with the former name of this cluster counts as empty.
void survey_volumes(plan::plan_facts& input);

// Measures the volumes of new rings, if they are formatted.
void measure_for_plan(plan::plan_facts& input);

// Sets `slots` and `lacks_slots` by reading the volume, and the other volumes in diskhb.toml.
// Throws setup_error(exit_in_use) if they have no room for all nodes.
void look_at_slots(plan::plan_facts& input);

}  // namespace diskhb::setup
