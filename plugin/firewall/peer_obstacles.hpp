// SPDX-License-Identifier: BSD-3-Clause
// Finds settings of this host that drop the traffic of `peers` when it uses the ring
// instead of the network. diskhbd cannot see such drops: it only hands the packets to the kernel.
// Thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "plugin/control/finding.hpp"
#include "plugin/firewall/firewall.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::daemon {

// One network that `peers` covers.
struct peer_network {
    std::string interface;
    net::ip_address local;
    net::ip_address remote;  // of one other node
};

// One line with a remedy for each table and direction that passes a TCP or UDP packet on the
// network, but not on the ring's route interface. A pure function.
std::vector<std::string> firewall_obstacles(const std::vector<firewall_table>& tables,
                                            const peer_network& network,
                                            const std::string& ring_interface);

// Names a table that drops even running connections with the other node on the ring's route
// interface, whatever it does on the network; empty if there is none. A pure function.
std::string firewall_block(const std::vector<firewall_table>& tables, const peer_network& network,
                           const std::string& ring_interface);

// Names a packet that a table may drop on the network, but passes on the ring's route interface;
// empty if there is none. A pure function.
std::string firewall_opening(const std::vector<firewall_table>& tables, const peer_network& network,
                             const std::string& ring_interface);

// The same as notes, for ufw: up to version 0.5.0, the set-up's command opened every port there.
std::vector<finding> ufw_openings(const std::vector<firewall_table>& tables,
                                  const peer_network& network, const std::string& ring_interface);

// What source NAT makes of the source of new connections, on the network or on the ring. A pure
// function.
std::set<std::string> translated_sources(const std::vector<firewall_table>& tables,
                                         const peer_network& network,
                                         const std::string& ring_interface);

finding peer_advice(const std::string& text);

// For each address of this node, the addresses of the other nodes on that network.
using address_pairs = std::multimap<net::ip_address, net::ip_address>;

// One line with a remedy for each finding: a missing address, a source of ordinary connections that
// the ring does not carry, a strict rp_filter, firewall rules, or a firewall that cannot be read.
// A wrong source and firewall rules lower the level.
std::vector<finding> peer_obstacles(const address_pairs& sources, const std::string& ring_interface,
                                    const firewall& of_host);

}  // namespace diskhb::daemon
