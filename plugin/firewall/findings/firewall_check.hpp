// SPDX-License-Identifier: BSD-3-Clause
// Finds a firewall that drops packets on a ring. diskhbd cannot see that: it only hands them to the
// kernel. Pure functions.
#pragma once

#include <string>

#include "control/ring_status.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/firewall/firewall.hpp"
#include "plugin/net/netlink.hpp"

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

// A packet that must pass between two nodes (doc/admin/install.md, "Ports").
struct needed_port {
    const char* user = "";
    daemon::firewall_packet packet;  // on the network
    std::string route_interface{};   // it must also pass there; may be empty
};
// For each other node. Leaves out a network whose address is not `present` on this host.
std::vector<needed_port> ports_between_nodes(const ringd::daemon_config& config,
                                             const std::vector<net::interface_address>& present);
// Leaves out what is closed only on the route interface, which peer_obstacles() finds.
std::vector<finding> closed_ports(const std::vector<needed_port>& needed,
                                  const daemon::firewall& firewall);

}  // namespace diskhb::cli
