// SPDX-License-Identifier: BSD-3-Clause
// Which interfaces of this host the relay can cover. diskhbd and the set-up ask the same. Pure
// functions.
#pragma once

#include <algorithm>

#include "plugin/net/interface_name.hpp"
#include "plugin/net/network_use.hpp"

namespace diskhb::traffic {

// That of containers or of a private network of guests has the same address on each host.
inline bool is_inner_bridge(const net::attached_network& network, const net::host_ports& host) {
    return network.link.kind == "bridge" && !network.cluster_link && network.gateways.empty() &&
           !host.has_nic(network.link.index);
}

// Whether it has, or had before a fault, an address at which other hosts can reach it.
inline bool has_subnet(const net::attached_network& network) {
    return network.link.index != 0 && std::ranges::any_of(network.routes, [](const auto& each) {
               return !each.gateway && each.destination.address.is_routable_unicast();
           });
}

// Empty if only the other nodes can rule it out.
inline std::string why_not_covered(const net::attached_network& network,
                                   const net::host_ports& host,
                                   const std::set<std::string>& to_volumes) {
    const auto is_meshed = [&](const net::ip_address& address) {
        return address.is_routable_unicast() && host.is_meshed(address, network.link.index);
    };
    if (to_volumes.contains(network.link.name)) {
        return "the ring's volume is reached through it";
    }
    if (!net::can_nft_quote(network.link.name)) {
        return "nftables cannot take its name";
    }
    if (!network.link.mac) {
        return "it is no Ethernet with ARP";
    }
    if (network.loses_own_addresses) {
        return "systemd-networkd removes its routes with the carrier; it needs "
               "IgnoreCarrierLoss=yes";
    }
    if (is_inner_bridge(network, host)) {
        return "it is a bridge without a NIC";
    }
    if (std::ranges::any_of(network.addresses, is_meshed)) {
        return "another NIC has the same address";
    }
    return "";
}

}  // namespace diskhb::traffic
