// SPDX-License-Identifier: BSD-3-Clause
// What the plan says about a firewall that closes a port. A pure function; thread-safe.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/setup/plan_round.hpp"

namespace diskhb::setup {

// firewalld and ufw get one command for all interfaces; any other table gets a note for each.
void describe_firewall(plan_round& round, const ringd::daemon_config& planned);

}  // namespace diskhb::setup
