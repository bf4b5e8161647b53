// SPDX-License-Identifier: BSD-3-Clause
// Options for a channel and its host (channel.hpp).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

namespace diskhb {

inline constexpr std::uint16_t channel_port_default = 5421;  // TCP

enum class channel_path : std::uint8_t { none, network, volume };
// Returns "none", "network" or "volume".
const char* channel_path_name(channel_path path) noexcept;

struct channel_host_options {
    std::string cluster_name;     // 1 .. 255 bytes; must be the same on both nodes
    std::uint32_t node_id = 0;    // our node id; must not be 0
    std::string network_address;  // our numeric IP address; need not be configured yet
    std::string volume_address;   // our IP address on the ring; empty: no volume
    std::uint16_t port = channel_port_default;
};

struct channel_peer {
    std::uint32_t node_id = 0;
    std::string network_address;
    std::string volume_address;  // empty: no volume
    std::uint16_t port = channel_port_default;
};

struct channel_options {
    std::string name;       // our endpoint, 1 .. 255 bytes
    std::string peer_name;  // the peer's endpoint; may equal `name`
    channel_peer peer;

    // Interval at which we send heartbeats on each path, 5 ms .. 10 s. The channel stops using the
    // network after two intervals without proof that the peer is receiving our data; if the two
    // sides have different intervals, the longer one applies.
    std::chrono::nanoseconds heartbeat = std::chrono::milliseconds(100);
    // Limit on the total size of sent messages that the peer's application has not consumed yet;
    // each counts as its size plus 64 bytes. Both sides use the smaller of their two values. 2 MiB
    // .. 1 GiB.
    std::size_t window_bytes = 4 << 20;

    // Callbacks run on the host's thread, one at a time. They may send, but must not block, throw
    // or destroy the channel.
    //
    // If set, called for each message, which is then not queued for receive(). The message is
    // acknowledged when the function returns.
    std::function<void(std::span<const std::byte> message)> on_message;
    std::function<void(channel_path now)> on_path;  // called when the send path changes
    // Called when the peer process has restarted. `given_up`: number of our messages that the old
    // process may not have consumed; they are not resent.
    std::function<void(std::uint64_t given_up)> on_peer_restart;
    std::function<void()> on_room;  // called when send() has room again after window_shut
};

}  // namespace diskhb
