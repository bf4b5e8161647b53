// SPDX-License-Identifier: BSD-3-Clause
// What the plan says about the relay.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

// For a set-up that leaves the relay on.
void describe_relay(const plan_facts& input, setup_plan& plan);

}  // namespace diskhb::cli
