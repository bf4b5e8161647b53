// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/address_conflict.hpp"

#include <fmt/format.h>

#include <map>

namespace diskhb::ringd {
namespace {

std::string line(const ring_config& ring, const std::string& what) {
    return fmt::format(
        "interface {}: {}; in corosync.conf, give link {} addresses from a network that no other "
        "interface uses, then run corosync-cfgtool -R and restart diskhbd",
        ring.interface, what, ring.link);
}

}  // namespace

std::vector<net::interface_address> host_addresses(net::netlink& kernel) {
    std::map<int, bool> is_ours;  // keyed by interface index
    for (const auto& route : kernel.own_routes()) {
        if (!route.guard) {
            is_ours[route.interface_index] = true;
        }
    }
    auto addresses = kernel.addresses();
    std::erase_if(addresses, [&](const net::interface_address& each) {
        const auto [known, is_new] = is_ours.emplace(each.interface_index, false);
        if (is_new) {
            net::link_info link;
            known->second = kernel.find_link(each.interface, link) == 0 && link.kind == "tun" &&
                            !link.has_carrier;
        }
        return known->second;
    });
    return addresses;
}

std::string own_conflict(const ring_config& ring, std::span<const net::interface_address> present) {
    for (const auto& other : present) {
        if (other.interface != ring.interface && other.address == ring.address) {
            return line(ring, fmt::format("its address {} is already assigned to {}",
                                          net::to_string(ring.address), other.interface));
        }
    }
    return {};
}

std::string peer_conflict(const ring_config& ring, const ring_peer& peer,
                          std::span<const net::interface_address> present) {
    for (const auto& other : present) {
        const auto network = net::network_of(other.address, other.prefix_bits);
        if (other.interface != ring.interface && network.contains(peer.address) &&
            !network.contains(ring.address)) {
            return line(ring, fmt::format("the address {} of node {} is in the network {} of {}",
                                          net::to_string(peer.address), peer.node_id,
                                          net::to_string(network), other.interface));
        }
    }
    return {};
}

std::string address_conflict(const ring_config& ring,
                             std::span<const net::interface_address> present) {
    auto conflict = own_conflict(ring, present);
    for (auto peer = ring.peers.begin(); conflict.empty() && peer != ring.peers.end(); ++peer) {
        conflict = peer_conflict(ring, *peer, present);
    }
    return conflict;
}

std::string shared_network_warning(const ring_config& ring,
                                   std::span<const net::interface_address> present) {
    for (const auto& other : present) {
        const auto network = net::network_of(other.address, other.prefix_bits);
        if (other.interface != ring.interface && network.contains(ring.address)) {
            return fmt::format(
                "interface {}: the ring uses a part of the network {} of {}; make sure that no "
                "host there has an address of the ring",
                ring.interface, net::to_string(network), other.interface);
        }
    }
    return {};
}

}  // namespace diskhb::ringd
