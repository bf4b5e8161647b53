// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/relay/cut_ports.hpp"

#include "base/bytes.hpp"
#include "plugin/ringd/relay/next_hops.hpp"

namespace diskhb::ringd {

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
            std::ranges::count(port->addresses, way == relay_kind::inbound ? packet->destination
                                                                           : packet->source) != 0) {
            return {index, port, *packet};
        }
    }
    return {};
}

bool cut_ports::send(std::span<const std::byte> packet) {
    const match found = find(relay_kind::outbound, packet);
    const auto hop =
        found.port ? next_hop_to(found.packet.destination, found.port->routes) : std::nullopt;
    if (!hop || found.port->filter.nodes.contains(*hop) || packet.size() > net::mtu_bytes_max) {
        return false;
    }
    store_bytes(datagram_, 1, std::as_bytes(std::span(hop->bytes)));
    store_bytes(datagram_, outbound_head_bytes, packet);
    ring_.send(found.port->neighbour,
               std::span(datagram_).first(outbound_head_bytes + packet.size()), window_);
    return true;
}

bool cut_ports::deliver(std::uint32_t from, std::span<const std::byte> datagram) {
    const auto packet = datagram.subspan(inbound_head_bytes);
    const match found = find(relay_kind::inbound, packet);
    if (!found.port || found.port->neighbour != from) {
        return false;
    }
    inlet_.deliver(found.index, found.port->mac, net::mac_at(datagram, 1), packet);
    return true;
}

}  // namespace diskhb::ringd
