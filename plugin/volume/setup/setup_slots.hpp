// SPDX-License-Identifier: BSD-3-Clause
// The slots that `diskhb setup` must give the nodes.
#pragma once

#include <map>

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

// Sets `slots` and `lacks_slots` by reading the volume, and the other volumes in diskhb.toml.
// Throws setup_error(exit_in_use) if they have no room for all nodes.
void look_at_slots(plan_facts& input);

}  // namespace diskhb::cli
