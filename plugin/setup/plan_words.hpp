// SPDX-License-Identifier: BSD-3-Clause
// What a plan says beside its steps: the price, and the notes. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::cli {

// Throws setup_error(exit_config) if no node could restore the timers.
void describe_round(plan_round& round);

}  // namespace diskhb::cli
