// SPDX-License-Identifier: BSD-3-Clause
// Finds a firewall that drops packets on a ring. diskhbd cannot see that: it only hands them to the
// kernel. Pure functions.
#pragma once

#include <string>

#include "control/ring_status.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/host/firewall.hpp"

namespace diskhb::cli {

// One line with the remedy if the policy of a chain drops the relayed packets, or with the reason
// why the firewall is unknown. Otherwise empty, also if this node does not relay the route.
std::string relay_firewall_warning(const control::route_status& route,
                                   const daemon::firewall& firewall);

// One finding for each table and direction that drops this packet of `user`, a name.
std::vector<finding> obstacles_for(const char* user, daemon::firewall_packet packet,
                                   const daemon::firewall& firewall);

}  // namespace diskhb::cli
