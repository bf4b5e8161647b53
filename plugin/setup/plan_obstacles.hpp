// SPDX-License-Identifier: BSD-3-Clause
// Why the steps of a round must not be taken. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::setup {

// Throws setup_error if the planned files would not work, whatever the state of the cluster.
void refuse_files(const plan_round& round);

// Adds those that can pass. Needs the steps.
void add_obstacles(plan_round& round);

// Whether other nodes hear this one over a volume, although its own diskhbd does not write.
bool is_heard_without_writing(const plan::plan_facts& input);

}  // namespace diskhb::setup
