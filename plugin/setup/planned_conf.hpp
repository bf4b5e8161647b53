// SPDX-License-Identifier: BSD-3-Clause
// The text of corosync.conf that closes the gaps of a round. Pure functions; thread-safe.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::setup {

// Needs `round.config`. Throws setup_error.
std::string planned_conf(const plan_round& round);

// Empty if the owner's timers stay when a ring is added.
std::string why_timers_change(const plan_round& round);

}  // namespace diskhb::setup
