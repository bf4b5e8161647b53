// SPDX-License-Identifier: BSD-3-Clause
// Finds a firewall that drops packets on a ring. diskhbd cannot see that: it only hands them to the
// kernel. Pure functions.
#pragma once

#include <string>

#include "control/ring_status.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/model/firewall.hpp"

namespace diskhb::cli {

// One line with the remedy if the policy of a chain drops the relayed packets, or with the reason
// why the firewall is unknown. Otherwise empty, also if this node does not relay the route.
std::string relay_firewall_warning(const control::route_status& route,
                                   const daemon::firewall& firewall);

// A packet of Corosync on this ring. An address that corosync.conf gives by name stays unknown.
daemon::firewall_packet packet_on(const configured_ring& ring, const corosync::corosync_conf& conf,
                                  std::uint32_t own_id);

// One finding for each table and direction that drops this packet of `user`, a name.
std::vector<finding> obstacles_for(const char* user, daemon::firewall_packet packet,
                                   const daemon::firewall& firewall);

}  // namespace diskhb::cli
