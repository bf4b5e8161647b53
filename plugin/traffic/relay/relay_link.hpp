// SPDX-License-Identifier: BSD-3-Clause
// The relay's way into the ring, and its counters. Thread-safe, if each thread has its own sender.
#pragma once

#include "base/clock.hpp"
#include "plugin/traffic/relay/relay_message.hpp"
#include "plugin/traffic/ring_traffic.hpp"

namespace diskhb::traffic {

inline std::chrono::nanoseconds relay_now() noexcept {
    return std::chrono::nanoseconds(steady_ns());
}

struct relay_link {
    // The relay leaves this much of the window to `peers` and routes.
    static constexpr std::uint64_t window_kept = ringd::route_window::unread_most / 8;

    ring_traffic& ring;
    ringd::peer_traffic traffic{};
    std::atomic<std::uint64_t> dropped{0};

    void tell(std::uint32_t to, const relay_message& message) const {
        (void)ring.way_to(to).submit(to, packet_type::control, encode(message));
    }
    packet_sender make_sender() {
        packet_way way = ring.routed_way();
        way.submit = [this](std::uint32_t to, std::span<const std::byte> datagram) {
            return ring.way_to(to).submit_relayed(to, datagram);
        };
        way.window_kept = window_kept;
        return packet_sender(std::move(way));
    }
    void send(packet_sender& sender, std::uint32_t to, std::span<const std::byte> head,
              const net::offloaded_packet& packet) {
        sender.send(to, head, packet, [this](packet_sender::outcome result, std::size_t bytes) {
            if (result == packet_sender::outcome::sent) {
                traffic.sent.add(bytes);
            } else {
                dropped.fetch_add(1, std::memory_order_relaxed);
            }
        });
    }
};

}  // namespace diskhb::traffic
