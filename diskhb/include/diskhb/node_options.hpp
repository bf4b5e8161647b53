// SPDX-License-Identifier: BSD-3-Clause
// Options for a node (node.hpp): its peers, timeouts, buffer sizes and callbacks.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "diskhb/node_note.hpp"
#include "diskhb/volume_key.hpp"

namespace diskhb {

// What a daemon message is about. On-disk format: do not change the values.
enum class daemon_topic : std::uint16_t {
    copy = 1,    // requests to copy a volume now
    routes = 2,  // which routes and subnets a node has; leaves a spare ring spare
    peers = 3,   // whether a node accepts traffic for its network addresses over the ring
};

// automatic: io_uring for block devices if available, otherwise pread/pwrite.
enum class io_backend { automatic, uring, posix };

// A copy of the volume that some peers write to. This node reads those peers' data from the copy.
struct receive_volume {
    std::string path;
    std::vector<std::uint32_t> nodes;
};

// What a datagram is for. This affects only when the volume is read and written.
enum class datagram_role {
    keepalive,             // only tests the ring, so its delay does not matter
    filler,                // passes from node to node, even if nobody has anything to send
    leading,               // data that is sent right before filler, and may share its write
    keepalive_or_leading,  // cannot be told apart
    other,
    // Other names for the same roles.
    token = filler,
    multicast = leading,
    keepalive_or_multicast = keepalive_or_leading,
};
// Called for the datagrams of all nodes, on several threads at once; must not block, throw or trust
// its input.
using datagram_classifier = std::function<datagram_role(std::span<const std::byte> payload)>;

struct node_options {
    // Our node id, not 0. An id above the number of slots needs `diskhb slot add` first.
    std::uint32_t node_id = 0;
    std::vector<std::uint32_t> peers;  // node ids of the peers; other nodes are ignored
    // The data of peers not listed here is read from the send volume.
    std::vector<receive_volume> receive_from;
    std::string cluster_name;  // must match the name on the volume; empty: any
    io_backend backend = io_backend::automatic;
    // 1 .. 99: the node's threads run with SCHED_RR at this priority if the process may, and then
    // use at most half of a processor each. 0: they inherit the scheduling of start()'s caller.
    int realtime_priority = 0;

    // Sender and receiver drop frames older than this. 1 ms .. 10 s.
    std::chrono::nanoseconds ttl = std::chrono::milliseconds(200);
    // Maximum time between two writes of our table block (beats). 5 ms .. 10 s.
    std::chrono::nanoseconds beat_interval = std::chrono::milliseconds(100);
    // A peer is considered dead (peer_state::silent) after this long without a new beat.
    // 3 beat intervals .. 60 s.
    std::chrono::nanoseconds peer_timeout = std::chrono::milliseconds(1000);
    // A peer is reported as peer_state::late if it takes longer than this to read our frames.
    // 1 ms .. 60 s, or 0 for no deadline.
    std::chrono::nanoseconds read_deadline{0};
    // Interval between reads of the node table when idle. 100 us .. 1 s, at most peer_timeout / 8.
    std::chrono::nanoseconds poll_idle = std::chrono::milliseconds(10);
    // Replaces poll_idle while the ring is spare: no node has sent anything but keepalives for
    // work_time. At most 1 s, ttl / 4, peer_timeout / 8 and read_deadline / 3. If it is not longer
    // than poll_idle, the ring is never spare.
    std::chrono::nanoseconds poll_spare{0};
    std::chrono::nanoseconds work_time = std::chrono::seconds(2);  // 0 .. 60 s
    // Minimum interval between reads while data is flowing, and for hot_time after the last frame.
    // If a read takes longer, or if this is 0, the next read starts immediately.
    std::chrono::nanoseconds poll_hot = std::chrono::microseconds(30);
    std::chrono::nanoseconds hot_time = std::chrono::milliseconds(2);
    // Whether to flush as soon as no write is in flight. If false, frames are collected until they
    // reach fill_bytes or the oldest one is flush_deadline old.
    bool flush_when_idle = true;
    std::size_t fill_bytes = 256 * 1024;
    std::chrono::nanoseconds flush_deadline = std::chrono::milliseconds(1);

    // Buffer sizes. All buffers are allocated at startup.
    std::size_t queue_bytes = 8 << 20;  // two buffers of this size per type, except routed
    // Two buffers of this size hold routed frames. 0: submit() rejects routed frames with
    // errc::full.
    std::size_t routed_queue_bytes = 0;
    std::size_t routed_flush_bytes = 128 << 10;  // maximum routed data per write; at least 80 KiB
    std::size_t batch_bytes = 1 << 20;           // largest single write
    std::size_t receive_bytes = 8 << 20;         // queue for receive(); unused with on_datagram
    std::size_t message_window_bytes = 4 << 20;  // undelivered data per peer; 0: disables messages

    datagram_classifier classify;  // if not set, every datagram is datagram_role::other
    // If set, called for each datagram, which is then not queued for receive(). Runs on a receiver
    // thread, one call at a time; must not block or throw.
    std::function<void(std::uint32_t from, std::span<const std::byte> payload)> on_datagram;
    // Called for each daemon message, under the same rules as on_datagram. If not set, daemon
    // messages are dropped.
    std::function<void(std::uint32_t from, daemon_topic topic, std::span<const std::byte> payload)>
        on_daemon_message;
    // If set, called for each beat, under the same rules as on_datagram. The peers find the result
    // in peer_status::note, while all live nodes support notes.
    std::function<node_note()> note;

    // The budget (doc/design/engine.md): reads and writes a second on each volume, 50 .. 1,000,000.
    // After hot_time, polls then follow the rhythm of the frames. 0: no budget.
    std::uint32_t max_iops = 0;
    // The budget may stretch poll_idle and poll_spare to this. Limited like poll_spare.
    std::chrono::nanoseconds poll_slowest{0};

    volume_key key{};  // for sealed volumes

    // Two more buffers of routed_queue_bytes, for node::submit_relayed(). Their frames get what
    // the routed ones leave of routed_flush_bytes.
    bool has_relay_queue = false;
};

// The longest poll_spare that the other options allow.
std::chrono::nanoseconds poll_spare_max(const node_options& options) noexcept;

}  // namespace diskhb
