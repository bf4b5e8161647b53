// SPDX-License-Identifier: BSD-3-Clause
// Detects ring addresses that belong to another network of this host. Routing them over the ring
// would divert traffic from a working network. Not thread-safe.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "plugin/config/ring_config.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::ringd {

// The addresses of all interfaces except diskhbd's own. An interface is diskhbd's own if it has
// routes set by diskhbd, or if it is a TUN that no process has open, such as one left over from an
// earlier configuration.
std::vector<net::interface_address> host_addresses(net::netlink& kernel);

// Returns an error message if another interface already has the ring's address, or an empty string.
std::string own_conflict(const ring_config& ring, std::span<const net::interface_address> present);

// Returns an error message if the host is directly connected to a network that contains the peer's
// address but not the ring's own; otherwise an empty string. A ring may use part of a large
// network, such as 10.0.0.0/8.
std::string peer_conflict(const ring_config& ring, const ring_peer& peer,
                          std::span<const net::interface_address> present);

// The first conflict found among the ring's addresses; empty if there is none.
std::string address_conflict(const ring_config& ring,
                             std::span<const net::interface_address> present);

// Returns a warning if the ring uses part of a network of the host, or an empty string.
std::string shared_network_warning(const ring_config& ring,
                                   std::span<const net::interface_address> present);

}  // namespace diskhb::ringd
