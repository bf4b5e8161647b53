// SPDX-License-Identifier: BSD-3-Clause
// What a plan makes of the places of its volumes. Pure functions.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::setup {

// Gives a problem to each empty volume in an unsafe place. One that is formatted may be in use, so
// the set-up must still repair its cluster, and add nodes to it.
void rule_out_unsafe(plan::surveyed_volumes& volumes);

void describe_placements(plan_round& round);

}  // namespace diskhb::setup
