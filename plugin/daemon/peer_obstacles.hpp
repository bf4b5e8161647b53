// SPDX-License-Identifier: BSD-3-Clause
// Finds settings of this host that drop the traffic of `peers` when it uses the ring
// instead of the network. diskhbd cannot see such drops: it only hands the packets to the kernel.
// Thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "plugin/daemon/firewall.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::daemon {

struct peer_interfaces {
    std::set<std::string> network;      // those with this node's addresses
    std::string ring;                   // the ring's route interface
    std::set<net::ip_family> families;  // of the addresses
};

// One line with a remedy for each table that has rules for a network interface which the ring's
// lacks, or that has a strict reverse-path filter. A pure function.
std::vector<std::string> firewall_obstacles(const std::vector<firewall_table>& tables,
                                            const peer_interfaces& names);

// One line with a remedy for each finding: a missing address, a strict rp_filter, firewall rules,
// or a firewall that cannot be read. `sources`: this node's addresses.
std::vector<std::string> peer_obstacles(const std::set<net::ip_address>& sources,
                                        const std::string& ring_interface, const firewall& of_host);

}  // namespace diskhb::daemon
