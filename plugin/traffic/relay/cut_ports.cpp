// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/cut_ports.hpp"

#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>

#include "base/bytes.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/traffic/relay/next_hops.hpp"

namespace diskhb::traffic {

void cut_ports::set(int index, cut_port port) {
    auto shared = std::make_shared<const cut_port>(std::move(port));
    const std::lock_guard guard(lock_);
    ports_[index].swap(shared);
}

cut_ports::match cut_ports::find(relay_kind way, std::span<const std::byte> bytes) {
    const std::lock_guard guard(lock_);
    for (const auto& [index, port] : ports_) {
        const auto packet =
            relay_now() < port->until ? port->filter.pass(way, bytes) : std::nullopt;
        if (packet &&
            std::ranges::contains(port->addresses, way == relay_kind::inbound ? packet->destination
                                                                              : packet->source)) {
            return {index, port, *packet};
        }
    }
    return {};
}

bool cut_ports::send(const net::offloaded_packet& packet) {
    const match found = find(relay_kind::outbound, packet.bytes);
    const auto hop =
        found.port ? next_hop_to(found.packet.destination, found.port->routes) : std::nullopt;
    if (!hop || found.port->filter.nodes.contains(*hop)) {
        return false;
    }
    std::array<std::byte, outbound_head_bytes> head{static_cast<std::byte>(relay_kind::outbound)};
    store_bytes(head, 1, std::as_bytes(std::span(hop->bytes)));
    ring_.send(sender_, found.port->neighbour, head, packet);
    return true;
}

bool cut_ports::deliver(std::uint32_t from, ring_datagram datagram) {
    const auto packet = datagram.bytes.subspan(inbound_head_bytes);
    const match found = find(relay_kind::inbound, packet);
    const auto offloads = net::offloads_for(packet, datagram.segment_bytes, ETH_HLEN);
    if (!found.port || found.port->neighbour != from || !offloads) {
        return false;
    }
    note_path_mtu(packet, found.packet);
    inlet_.deliver(found.index, found.port->mac, net::mac_at(datagram.bytes, 1),
                   {*offloads, packet});
    return true;
}

// RFC 4443, 3.2. TCP sizes its packets by itself, and routers cut those of IPv4.
void cut_ports::note_path_mtu(std::span<const std::byte> packet, const net::ip_packet& parsed) {
    constexpr std::size_t paths_most = 64;
    constexpr std::uint32_t mtu_bytes_least = 1280;
    constexpr std::size_t quoted_at = 8;
    const auto header = net::parse_transport(packet, parsed);
    if (!header || header->protocol != IPPROTO_ICMPV6 || header->bytes.size() < quoted_at + 40 ||
        load<std::uint8_t>(header->bytes, 0) != ICMP6_PACKET_TOO_BIG ||
        load<std::uint8_t>(header->bytes, quoted_at + 6) == IPPROTO_TCP) {
        return;
    }
    const auto host = net::address_at(header->bytes, quoted_at + 24, net::ip_family::v6);
    const std::lock_guard guard(lock_);
    if (host.is_routable_unicast() &&
        (path_mtus_.size() < paths_most || path_mtus_.contains(host))) {
        path_mtus_[host] = std::max<std::uint32_t>(net::word_at(header->bytes, 6), mtu_bytes_least);
    }
}

std::map<net::ip_address, std::uint32_t> cut_ports::path_mtus() {
    const std::lock_guard guard(lock_);
    return path_mtus_;
}

void cut_ports::forget_paths() {
    const std::lock_guard guard(lock_);
    path_mtus_.clear();
}

}  // namespace diskhb::traffic
