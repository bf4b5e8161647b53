// SPDX-License-Identifier: BSD-3-Clause
// Reliable messages between two named endpoints on two nodes, sent over the network while it is up,
// otherwise over the shared volume. Each message is delivered exactly once and in order, whatever
// network failures occur, unless one of the two processes exits.
//
//   diskhb::channel_host host({.cluster_name = "prod", .node_id = 1,
//                              .network_address = "10.0.0.1", .volume_address = "10.255.77.1"});
//   diskhb::channel_options options;
//   options.name = "orders";
//   options.peer_name = "stock";
//   options.peer = {2, "10.0.0.2", "10.255.77.2"};
//   diskhb::channel to_stock(host, options);
//   to_stock.send(bytes, std::chrono::seconds(1));
//   auto size = to_stock.receive(buffer, std::chrono::seconds(1));
//
// The volume is reached through the IP addresses of the ring provided by diskhbd.
// doc/design/channel.md covers the design, the wire format, security, and measurements: 1,000,000
// messages each way across 50 network outages, none lost, duplicated or reordered, each failover
// within three heartbeats.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "diskhb/channel_options.hpp"
#include "diskhb/error.hpp"
#include "diskhb/node.hpp"

namespace diskhb {

// Listens for connections to this process's channels. One thread serves all channels of a host.
// Each process on a node needs its own port.
class channel_host {
  public:
    // Starts listening and starts the thread. Throws setup_error: exit_config for an invalid
    // option, exit_in_use if the port is taken.
    explicit channel_host(channel_host_options options);
    // All channels of this host must be destroyed first.
    ~channel_host();
    channel_host(const channel_host&) = delete;
    channel_host& operator=(const channel_host&) = delete;

    // Number of rejected connections: wrong cluster, unknown endpoint, or no valid hello.
    std::uint64_t refused() const noexcept;

    class implementation;

  private:
    friend class channel;
    std::unique_ptr<implementation> implementation_;
};

struct channel_statistics {
    channel_path path = channel_path::none;  // the path used for sending
    bool network_connected = false;
    bool volume_connected = false;
    std::uint64_t messages_sent = 0;       // accepted by send()
    std::uint64_t messages_delivered = 0;  // consumed by our application
    std::uint64_t messages_resent = 0;     // resent after a path change
    std::uint64_t duplicates_dropped = 0;  // received over both paths
    std::uint64_t messages_waiting = 0;    // accepted by send(), not yet consumed by the peer
    std::uint64_t path_changes = 0;
    std::uint64_t silences = 0;       // connections dropped because the peer was silent
    std::uint64_t malformed = 0;      // connections closed because of invalid data
    std::uint64_t peer_restarts = 0;  // restarts of the peer process
};

// All functions may be called from any thread unless noted otherwise.
class channel {
  public:
    // Throws setup_error: exit_config if an option is out of range, exit_in_use if the host already
    // has a channel between these two endpoints. Connects once the peer is available.
    channel(channel_host& host, channel_options options);
    // Discards undelivered messages; call flush() first to deliver them. Must not be called from a
    // callback.
    ~channel();
    channel(const channel&) = delete;
    channel& operator=(const channel&) = delete;

    // Queues a message of up to max_message_bytes, even while no path is up. Waits up to `timeout`
    // for room in the window, but never waits in a callback. Errors: window_shut, too_long, closed.
    boost::system::error_code send(std::span<const std::byte> message,
                                   std::chrono::nanoseconds timeout = {}) noexcept;
    // Copies the next message into the buffer and returns its size. Errors: timed_out, closed,
    // too_long (the buffer is too small; the message stays queued). Not available with on_message.
    result<std::size_t> receive(std::span<std::byte> buffer,
                                std::chrono::nanoseconds timeout) noexcept;
    // Waits until the peer's application has consumed all sent messages. Errors: timed_out, closed,
    // not_reachable (the peer process has restarted). Must not be called from a callback.
    boost::system::error_code flush(std::chrono::nanoseconds timeout) noexcept;

    channel_path path() const noexcept;
    channel_statistics statistics() const;

    class implementation;

  private:
    std::shared_ptr<implementation> implementation_;
};

}  // namespace diskhb
