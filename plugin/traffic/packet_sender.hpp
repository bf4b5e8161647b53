// SPDX-License-Identifier: BSD-3-Clause
// One thread's way into the ring for packets that the kernel hands over with offloads. Most of the
// processor time goes into each packet, not each byte, so merged TCP segments stay merged for a
// node that understands them. Not thread-safe.
#pragma once

#include <functional>
#include <vector>

#include "diskhb/node.hpp"
#include "plugin/net/offload.hpp"
#include "plugin/traffic/route_window.hpp"

namespace diskhb::traffic {

// The ring that leads to a node. The functions are thread-safe.
struct packet_way {
    std::function<boost::system::error_code(std::uint32_t to, std::span<const std::byte>)> submit;
    std::function<std::uint64_t(std::uint32_t by)> unread;  // how many datagrams
    std::function<bool(std::uint32_t node_id)> takes_merged;
    std::function<std::optional<node::backlog>(std::uint32_t node_id)> backlog_beside;
    std::uint64_t window_kept = 0;  // packets that this sender leaves to others
};

class packet_sender {
  public:
    enum class outcome { sent, unread, refused };
    // Is told of each datagram, with the size of its head and packet.
    using report = std::function<void(outcome, std::size_t bytes)>;

    explicit packet_sender(packet_way ring);

    // `head` stands before the packet, or before each of its parts.
    void send(std::uint32_t to, std::span<const std::byte> head,
              const net::offloaded_packet& packet, const report& tell);

  private:
    outcome submit(std::uint32_t to, std::span<const std::byte> datagram);

    packet_way ring_;
    ringd::route_window window_;
    ringd::route_window of_others_;  // they read these packets too, and Corosync's behind them
    std::vector<std::byte> buffer_;
};

}  // namespace diskhb::traffic
