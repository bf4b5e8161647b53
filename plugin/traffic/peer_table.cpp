// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peer_table.hpp"

#include <netinet/in.h>

#include <algorithm>

namespace diskhb::ringd {

std::array<std::uint8_t, 3> peer_protocols(net::ip_family family) noexcept {
    const std::uint8_t icmp = family == net::ip_family::v4 ? int{IPPROTO_ICMP} : IPPROTO_ICMPV6;
    return {IPPROTO_TCP, IPPROTO_UDP, icmp};
}

const std::vector<net::ip_address>& floating_of(const floating_map& all,
                                                const net::ip_address& address) {
    static const std::vector<net::ip_address> none;
    const auto found = all.find(address);
    return found == all.end() ? none : found->second;
}

void peer_table::set(const std::vector<peer_path>& paths,
                     const std::set<std::uint16_t>& network_ports, const floating_map& floating) {
    content next{{}, {}, network_ports};
    for (const auto& path : paths) {
        const entry peer{path.node_id, &traffic_[path.address],
                         path.origin == path_origin::configured ? net::ip_address() : path.source};
        next.peers[path.address] = peer;
        for (const auto& address : floating_of(floating, path.address)) {
            next.peers.emplace(address, peer);
        }
        for (const auto& address : floating_of(floating, path.source)) {
            next.own.emplace(peer.subnet, address);
        }
        next.own.emplace(peer.subnet, path.source);
    }
    if (next != content_.get()) {
        content_.set(std::move(next));
    }
}

const peer_table::entry* peer_table::content::find(const net::ip_address& here,
                                                   const net::ip_address& there) const noexcept {
    const auto found = peers.find(there);
    return found != peers.end() && own.contains({found->second.subnet, here}) ? &found->second
                                                                              : nullptr;
}

// The kernel's rules already keep these packets off the ring, but another program may remove one.
// Later fragments have no port; without the first one, the receiver discards them.
route_fault peer_table::content::check(std::span<const std::byte> bytes,
                                       const net::ip_packet& packet) const noexcept {
    const auto header = net::parse_transport(bytes, packet);
    if (!header) {
        return route_fault::malformed;
    }
    if (!std::ranges::contains(peer_protocols(packet.source.family), header->protocol)) {
        return route_fault::not_configured;
    }
    const auto& port = header->udp_destination_port;
    return port && network_ports.contains(*port) ? route_fault::cluster_address : route_fault::none;
}

std::optional<peer_table::decision> peer_table::decide_outbound(
    std::span<const std::byte> bytes) const noexcept {
    const content& now = content_.get();
    const auto packet = net::parse_ip_packet(bytes);
    const entry* const peer = packet ? now.find(packet->source, packet->destination) : nullptr;
    if (peer == nullptr) {
        return std::nullopt;
    }
    return decision{{now.check(bytes, *packet), peer->node_id}, &peer->traffic->sent};
}

std::optional<peer_table::decision> peer_table::decide_inbound(
    std::uint32_t from, std::span<const std::byte> bytes) const noexcept {
    const content& now = content_.get();
    const auto packet = net::parse_ip_packet(bytes);
    const entry* const peer = packet ? now.find(packet->destination, packet->source) : nullptr;
    if (peer == nullptr || peer->node_id != from) {
        return std::nullopt;
    }
    return decision{{now.check(bytes, *packet), from}, &peer->traffic->received};
}

}  // namespace diskhb::ringd
