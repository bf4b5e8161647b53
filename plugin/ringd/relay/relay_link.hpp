// SPDX-License-Identifier: BSD-3-Clause
// The relay's way into the ring, and its counters. Thread-safe, if each thread has its own window.
#pragma once

#include "base/clock.hpp"
#include "plugin/ringd/link/running_ring.hpp"
#include "plugin/ringd/relay/relay_message.hpp"

namespace diskhb::ringd {

inline std::chrono::nanoseconds relay_now() noexcept {
    return std::chrono::nanoseconds(steady_ns());
}

struct relay_link {
    // The relay leaves this much of the window to `peers` and routes.
    static constexpr std::uint64_t window_kept = route_window::unread_most / 8;

    running_ring& ring;
    peer_traffic traffic{};
    std::atomic<std::uint64_t> dropped{0};

    void tell(std::uint32_t to, const relay_message& message) const {
        (void)ring.way_to(to).submit(to, packet_type::control, encode(message));
    }
    void send(std::uint32_t to, std::span<const std::byte> datagram, route_window& window) {
        node& engine = ring.way_to(to);
        const auto unread = [&](std::uint32_t by) { return engine.unread_by(by) + window_kept; };
        if (window.may_send(to, relay_now(), unread) && !engine.submit_relayed(to, datagram)) {
            window.on_sent();
            traffic.sent.add(datagram.size());
        } else {
            dropped.fetch_add(1, std::memory_order_relaxed);
        }
    }
};

}  // namespace diskhb::ringd
