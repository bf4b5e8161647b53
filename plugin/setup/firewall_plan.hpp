// SPDX-License-Identifier: BSD-3-Clause
// What the plan says about a firewall that closes the rings. A pure function; thread-safe.
#pragma once

#include "plugin/setup/plan_round.hpp"

namespace diskhb::cli {

// firewalld and ufw get one command for all interfaces; any other table gets a note for each.
void describe_firewall(plan_round& round);

}  // namespace diskhb::cli
