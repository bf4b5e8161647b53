// SPDX-License-Identifier: BSD-3-Clause
// Finds a firewall that drops the packets which this node relays for a [[route]]. diskhbd cannot
// see that: it only hands them to the kernel. A pure function.
#pragma once

#include <string>

#include "control/ring_status.hpp"
#include "plugin/daemon/firewall.hpp"

namespace diskhb::cli {

// One line with the remedy if the policy of a chain drops the relayed packets, or with the reason
// why the firewall is unknown. Otherwise empty, also if this node does not relay the route.
std::string relay_firewall_warning(const control::route_status& route,
                                   const daemon::firewall& firewall);

}  // namespace diskhb::cli
