// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/tunnel.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "plugin/net/udp_packet.hpp"

namespace diskhb::ringd {

namespace {

// Tells a copy from the packets that knet itself sends into the ring.
constexpr std::uint8_t copy_hop_limit = 61;

tunnel_counter counter_of(net::outbound_fault fault) noexcept {
    switch (fault) {
        case net::outbound_fault::foreign_source:
            return tunnel_counter::dropped_foreign_source;
        case net::outbound_fault::multicast:
            return tunnel_counter::dropped_multicast;
        case net::outbound_fault::unknown_destination:
            return tunnel_counter::dropped_unknown_destination;
        case net::outbound_fault::malformed:
        case net::outbound_fault::none:
            break;
    }
    return tunnel_counter::dropped_malformed;
}

tunnel_counter counter_of(net::inbound_fault fault) noexcept {
    switch (fault) {
        case net::inbound_fault::unknown_node:
            return tunnel_counter::refused_unknown_node;
        case net::inbound_fault::foreign_source:
            return tunnel_counter::refused_foreign_source;
        case net::inbound_fault::foreign_destination:
            return tunnel_counter::refused_foreign_destination;
        case net::inbound_fault::malformed:
        case net::inbound_fault::none:
            break;
    }
    return tunnel_counter::refused_malformed;
}

tunnel_counter counter_of(packet_type type) noexcept {
    switch (type) {
        case packet_type::control:
            return tunnel_counter::packets_control;
        case packet_type::cluster:
            return tunnel_counter::packets_cluster;
        case packet_type::bulk:
        case packet_type::routed:
            break;
    }
    return tunnel_counter::packets_bulk;
}

}  // namespace

tunnel::tunnel(std::string interface, int fd, net::address_table addresses,
               const net::knet_traits& knet)
    : fd_(fd), addresses_(std::move(addresses)), knet_(knet), reader_(std::move(interface), fd) {}

tunnel::~tunnel() { stop(); }

void tunnel::start(submit_function submit, int realtime_priority) {
    submit_ = std::move(submit);
    reader_.start({[this](std::span<const std::byte> packet) { handle(packet); },
                   [this] { count(tunnel_counter::read_errors); }},
                  {.realtime = realtime_priority});
}

void tunnel::stop() { reader_.stop(); }

void tunnel::handle(std::span<const std::byte> packet) noexcept {
    count(tunnel_counter::packets_read);
    count(tunnel_counter::bytes_read, packet.size());
    const auto decision = net::decide_outbound(packet, addresses_.get(), knet_);
    if (decision.fault != net::outbound_fault::none) {
        count(counter_of(decision.fault));
        return;
    }
    if (stands_back_from(decision.node_id) && !keeps_link(decision.node_id, packet) &&
        (decision.type != packet_type::bulk || shuts_out(decision.node_id))) {
        count(tunnel_counter::dropped_standing_back);
        return;
    }
    if (decision.type == packet_type::cluster && send_diverted(decision.node_id, packet)) {
        count(tunnel_counter::packets_cluster);
        return;
    }
    const auto error = submit_(decision.node_id, decision.type, packet);
    count(error ? tunnel_counter::dropped_by_engine : counter_of(decision.type));
}

void tunnel::divert(std::uint32_t node_id, tunnel* other) noexcept {
    auto* entry = std::ranges::find(others_, other);
    if (entry == others_.end()) {
        entry = std::find(others_.begin() + 1, others_.end(), nullptr);
        if (entry == others_.end()) {
            return;
        }
        *entry = other;
    }
    if (node_id < diversions_.size()) {
        diversions_[node_id].store(static_cast<std::uint8_t>(entry - others_.begin()),
                                   std::memory_order_release);
    }
}

// knet takes data from any of its links, so the packet gets the addresses of the other ring.
bool tunnel::send_diverted(std::uint32_t to, std::span<const std::byte> packet) noexcept {
    tunnel* const other = to < diversions_.size()
                              ? others_[diversions_[to].load(std::memory_order_acquire)]
                              : nullptr;
    const auto udp = other != nullptr ? net::parse_udp_start(packet) : std::nullopt;
    if (!udp || udp->payload.size() != udp->payload_bytes ||
        net::role_of(packet, knet_) == datagram_role::keepalive) {
        return false;
    }
    const net::address_table& addresses = other->addresses_.get();
    const auto* const address = addresses.address_of(to);
    if (address == nullptr) {
        return false;
    }
    const std::uint16_t port = other->knet_.port;
    const auto written =
        net::write_udp_packet(diverted_, {addresses.own(), *address, port, port}, udp->payload);
    return !written.empty() && written.size() <= other->knet_.mtu_bytes &&
           !other->submit_(to, packet_type::cluster, written);
}

void tunnel::deliver(std::uint32_t from, std::span<const std::byte> packet) noexcept {
    const auto fault = net::decide_inbound(from, packet, addresses_.get());
    if (fault != net::inbound_fault::none) {
        if (!foreign_ || !foreign_(from, packet)) {
            count(counter_of(fault));
        }
        return;
    }
    if (stands_back_from(from) && !keeps_link(from, packet)) {
        const auto parsed = net::parse_ip_packet(packet);
        if (shuts_out(from) || (parsed && net::classify(*parsed, knet_) != packet_type::bulk)) {
            count(tunnel_counter::refused_standing_back);
            return;
        }
    }
    if (is_needless_copy(packet)) {
        count(tunnel_counter::copies_needless);
        return;
    }
    const auto written = write(fd_, packet.data(), packet.size());
    if (written != static_cast<ssize_t>(packet.size())) {
        count(tunnel_counter::write_errors);
        return;
    }
    count(tunnel_counter::packets_written);
    count(tunnel_counter::bytes_written, packet.size());
}

bool tunnel::send_copy(std::uint32_t to, std::span<const std::byte> payload) noexcept {
    const net::address_table& addresses = addresses_.get();
    std::span<const std::byte> packet;
    if (const auto* const address = addresses.address_of(to);
        address != nullptr && !stands_back_from(to)) {
        packet = net::write_udp_packet(
            copy_, {addresses.own(), *address, knet_.port, knet_.port, copy_hop_limit}, payload);
    }
    const bool is_sent = !packet.empty() && !submit_(to, packet_type::bulk, packet);
    count(is_sent ? tunnel_counter::copies_sent : tunnel_counter::copies_dropped);
    return is_sent;
}

// knet drops doubles too, but from 1.34 on, a late one discards the messages that it is assembling.
bool tunnel::is_needless_copy(std::span<const std::byte> packet) noexcept {
    const auto udp = net::parse_udp_start(packet);
    if (!udp || udp->head.hop_limit != copy_hop_limit || udp->head.source_port != knet_.port) {
        return false;
    }
    count(tunnel_counter::copies_received);
    const notes::packet_mark mark = notes::mark_of(udp->payload, udp->payload_bytes);
    return originals_[mark % originals_.size()].load(std::memory_order_relaxed) == mark;
}

tunnel_statistics tunnel::statistics() const noexcept {
    tunnel_statistics values{};
    for (std::size_t index = 0; index < tunnel_counter_count; ++index) {
        values[index] = counters_[index].load(std::memory_order_relaxed);
    }
    return values;
}

// Only one thread at a time changes a counter, so no atomic read-modify-write is needed.
void tunnel::count(tunnel_counter which, std::uint64_t amount) noexcept {
    auto& counter = counters_[static_cast<std::size_t>(which)];
    counter.store(counter.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
}

}  // namespace diskhb::ringd
