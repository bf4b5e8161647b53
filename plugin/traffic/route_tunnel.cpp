// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/route_tunnel.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace diskhb::ringd {

namespace {

// Number of packets that may wait in the kernel while the reader is busy. The queue is short,
// because TCP fills any queue.
constexpr std::uint32_t queue_packets = 1000;
constexpr int reader_niceness = 10;

// The counters for a fault: outbound packets are dropped, inbound packets are rejected.
struct fault_counters {
    route_counter dropped;
    route_counter refused;
};

fault_counters counters_of(route_fault fault) noexcept {
    switch (fault) {
        case route_fault::local_address:
            return {route_counter::dropped_local_address, route_counter::refused_local_address};
        case route_fault::cluster_address:
            return {route_counter::dropped_cluster_address, route_counter::refused_cluster_address};
        case route_fault::not_configured:
            return {route_counter::dropped_not_configured, route_counter::refused_not_configured};
        case route_fault::no_carrier:
            return {route_counter::dropped_no_carrier, route_counter::refused_not_configured};
        case route_fault::malformed:
        case route_fault::none:
            break;
    }
    return {route_counter::dropped_malformed, route_counter::refused_malformed};
}

route_counter counter_of(traffic::packet_sender::outcome result) noexcept {
    switch (result) {
        case traffic::packet_sender::outcome::unread:
            return route_counter::dropped_unread;
        case traffic::packet_sender::outcome::refused:
            return route_counter::dropped_by_engine;
        case traffic::packet_sender::outcome::sent:
            break;
    }
    return route_counter::packets_sent;
}

}  // namespace

route_tunnel::route_tunnel(const ring_config& ring, const route_table& table,
                           const peer_table& peers, net::netlink& kernel, traffic::packet_way way)
    : ring_(ring),
      table_(table),
      peers_(peers),
      kernel_(kernel),
      fd_(open_tun(ring.route_interface, false, tun_layer::offloaded_ip)),
      sender_(std::move(way)),
      reader_(ring.route_interface, fd_.get()) {
    set_up();
}

void route_tunnel::set_up() {
    net::link_info link;
    int error = kernel_.find_link(interface(), link);
    if (error == 0) {
        index_ = link.index;
        // Ignore the error: on a kernel without IPv6, this call fails, but is not needed.
        (void)kernel_.disable_address_generation(index_);
        net::link_options settings;
        settings.mtu_bytes = ring_.mtu_bytes;
        settings.queue_packets = queue_packets;
        settings.up = true;
        error = kernel_.set_link(index_, settings);
    }
    if (error == 0) {
        error = kernel_.set_pfifo(index_, queue_packets);
    }
    if (error != 0) {
        throw setup_error(
            error == EPERM ? exit_permission : exit_failed,
            fmt::format("interface {} cannot be set up: {}", interface(), std::strerror(error)));
    }
}

bool route_tunnel::check() {
    net::link_info link;
    // During a stall, opening a TUN would block as well.
    if ((kernel_.find_link(interface(), link) == 0 && link.index == index_) || kernel_.stall()) {
        return false;
    }
    const auto fresh = open_tun(interface(), false, tun_layer::offloaded_ip);
    if (dup3(fresh.get(), fd_.get(), O_CLOEXEC) < 0) {
        throw setup_error(exit_failed, fmt::format("interface {} cannot be replaced: {}",
                                                   interface(), std::strerror(errno)));
    }
    set_up();
    return true;
}

void route_tunnel::start() {
    reader_.start(
        {[this](std::span<const std::byte> bytes) { handle(net::packet_from_tun(bytes)); },
         [this] { count(route_counter::read_errors); }},
        {.niceness = reader_niceness});
}

void route_tunnel::stop() { reader_.stop(); }

void route_tunnel::release() noexcept { release_tun(fd_); }

void route_tunnel::handle(const net::offloaded_packet& packet) noexcept {
    count(route_counter::packets_read);
    count(route_counter::bytes_read, packet.bytes.size());
    const auto of_peers = peers_.decide_outbound(packet.bytes);
    if (!of_peers && relay_ && relay_(packet)) {
        return;
    }
    const auto decision =
        of_peers ? route_decision(*of_peers) : table_.decide_outbound(packet.bytes);
    if (decision.fault != route_fault::none) {
        count(counters_of(decision.fault).dropped);
        return;
    }
    sender_.send(decision.node_id, {}, packet,
                 [&](traffic::packet_sender::outcome result, std::size_t bytes) {
                     count(counter_of(result));
                     if (of_peers && result == traffic::packet_sender::outcome::sent) {
                         of_peers->count->add(bytes);
                     }
                 });
}

void route_tunnel::deliver(std::uint32_t from, traffic::ring_datagram datagram) noexcept {
    const auto packet = datagram.bytes;
    const auto of_peers = peers_.decide_inbound(from, packet);
    const auto fault = of_peers ? of_peers->fault : table_.decide_inbound(from, packet);
    const auto offloads = net::offloads_for(packet, datagram.segment_bytes, 0);
    if (fault != route_fault::none || !offloads) {
        count(offloads ? counters_of(fault).refused : route_counter::refused_malformed);
        return;
    }
    if (!write_offloaded(fd_, *offloads, {packet})) {
        count(route_counter::write_errors);
        return;
    }
    count(route_counter::packets_written);
    count(route_counter::bytes_written, packet.size());
    if (of_peers) {
        of_peers->count->add(packet.size());
    }
}

void route_tunnel::inject(std::span<const std::byte> packet) const noexcept {
    (void)write_offloaded(fd_, {}, {packet});
}

route_statistics route_tunnel::statistics() const noexcept {
    route_statistics values{};
    for (std::size_t index = 0; index < route_counter_count; ++index) {
        values[index] = counters_[index].load(std::memory_order_relaxed);
    }
    return values;
}

void route_tunnel::count(route_counter which, std::uint64_t amount) noexcept {
    auto& counter = counters_[static_cast<std::size_t>(which)];
    counter.fetch_add(amount, std::memory_order_relaxed);
}

}  // namespace diskhb::ringd
