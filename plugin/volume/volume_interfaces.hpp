// SPDX-License-Identifier: BSD-3-Clause
// Which interfaces of this host the relay can cover. diskhbd and the set-up ask the same.
#pragma once

#include "plugin/net/network_use.hpp"

namespace diskhb::daemon {

// The interfaces that lead to the iSCSI or NVMe targets of these volumes. Reads sysfs.
std::set<std::string> interfaces_to(const std::vector<std::string>& volumes, net::netlink& kernel);

// Whether it has, or had before a fault, an address at which other hosts can reach it.
bool has_subnet(const net::attached_network& network);
// Empty if only the other nodes can rule it out. A pure function.
std::string why_not_covered(const net::attached_network& network, const net::host_ports& host,
                            const std::set<std::string>& to_volumes);

}  // namespace diskhb::daemon
