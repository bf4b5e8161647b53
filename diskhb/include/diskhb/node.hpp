// SPDX-License-Identifier: BSD-3-Clause
// The main interface: one node on a ring. Opens a volume, joins under a node id, and exchanges
// datagrams and messages with the other nodes through the volume.
//
//   diskhb::node_options options;
//   options.node_id = 1;
//   options.peers = {2, 3};
//   diskhb::node node("/dev/disk/by-id/...", options);
//   node.start();
//   node.submit(2, diskhb::packet_type::cluster, bytes);      // never waits for the disk
//   auto got = node.receive(buffer, std::chrono::seconds(1));
//
// doc/design/format.md describes the on-disk format, doc/design/engine.md the threads.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "diskhb/error.hpp"
#include "diskhb/node_options.hpp"
#include "diskhb/statistics.hpp"

namespace diskhb {

// Maximum size of a datagram, for submit().
inline constexpr std::size_t max_datagram_bytes = 65536;
// Maximum size of a message, for send_message() and channel::send().
inline constexpr std::size_t max_message_bytes = 1 << 20;
// Maximum size of a daemon message, for submit_daemon_message().
inline constexpr std::size_t max_daemon_message_bytes = 4096;
// Destination for submit(): all other nodes.
inline constexpr std::uint32_t every_node = 0;

// Each type has its own queue. A flush writes control frames first, then cluster, then bulk, then a
// limited amount of routed traffic.
enum class packet_type : std::uint8_t {
    control,  // ICMP, knet's pings and MTU probes, echoes, and messages about routes
    cluster,  // all other Corosync traffic, and messages from send_message()
    bulk,     // all other traffic between nodes
    routed,   // relayed for another node, see node_options::routed_queue_bytes
};
inline constexpr std::size_t packet_type_count = 4;

struct received {
    std::uint32_t from = 0;      // node id of the sender
    std::size_t size_bytes = 0;  // bytes written to the caller's buffer
};

// All functions may be called from any thread unless noted otherwise.
class node {
  public:
    // volume_path: the send volume, which this node writes to; it need not exist yet. Throws
    // setup_error if an option is out of range.
    node(std::string volume_path, node_options options);
    ~node();  // calls stop()
    node(const node&) = delete;
    node& operator=(const node&) = delete;

    // Starts the flusher and receiver threads, which join the ring once the volume is available.
    void start();
    // Writes a final table block, which tells the peers that this node has stopped, and stops the
    // threads. Waits at most `timeout` for the device; a thread that is still blocked in I/O is
    // then detached. Must be called from the thread that owns the node; only the first call has an
    // effect.
    void stop(std::chrono::nanoseconds timeout = std::chrono::seconds(1));

    // Queues one datagram; never waits for the disk. Datagrams are delivered at most once, in order
    // within their type; losses are counted. Errors: full, too_long, no_such_node, not_joined,
    // closed.
    boost::system::error_code submit(std::uint32_t to, packet_type type,
                                     std::span<const std::byte> payload) noexcept;
    // Like submit(), in a class below packet_type::routed. Needs node_options::has_relay_queue.
    boost::system::error_code submit_relayed(std::uint32_t to,
                                             std::span<const std::byte> payload) noexcept;
    // Like submit(), but sends a message to the daemon of node `to` itself, which receives it
    // through on_daemon_message. If that node or another live node is not known to support daemon
    // messages, the message is sent as a datagram, without its topic.
    boost::system::error_code submit_daemon_message(std::uint32_t to, packet_type type,
                                                    daemon_topic topic,
                                                    std::span<const std::byte> payload) noexcept;
    // Copies the next datagram into the buffer. Errors: timed_out, closed, too_long (the buffer is
    // too small; the datagram stays queued). Not available with on_datagram.
    result<received> receive(std::span<std::byte> buffer,
                             std::chrono::nanoseconds timeout) noexcept;

    // Reliable and ordered: an accepted message is delivered exactly once and in order unless
    // either node restarts. Errors: window_shut (retry after the peer has read more),
    // not_reachable, too_long, no_such_node, not_joined, closed.
    boost::system::error_code send_message(std::uint32_t to,
                                           std::span<const std::byte> payload) noexcept;
    result<received> receive_message(std::span<std::byte> buffer,
                                     std::chrono::nanoseconds timeout) noexcept;

    // Measures the round-trip time to a peer's engine over the volume. Sends one frame each way.
    // Either frame may be lost under load, like any datagram; neither is sent again. Errors:
    // timed_out, no_such_node, not_joined, full, closed.
    result<std::chrono::nanoseconds> echo(std::uint32_t to,
                                          std::chrono::nanoseconds timeout) noexcept;

    // Changes the set of peers without interrupting traffic. The arguments are as in node_options;
    // the paths in receive_from must not change. Messages cannot be exchanged with peers added in
    // this way, or with peers that get their slot later. Error, which leaves everything unchanged:
    // volume_changed (the paths differ). Throws like the constructor.
    boost::system::error_code set_peers(std::vector<std::uint32_t> peers,
                                        std::vector<receive_volume> receive_from = {});

    // Returns a snapshot; holds locks only briefly.
    diskhb::statistics statistics() const;
    // Individual values from statistics(), for callers that need them often: a counter, and the
    // number of our frames that node `id` has not read yet (0 if it is not a peer).
    std::uint64_t count_of(counter which) const noexcept;
    std::uint64_t unread_by(std::uint32_t id) const noexcept;

    // Every peer reads all our frames, also those for another node. So a stream to one node can
    // overwrite what a slower one has yet to read.
    struct backlog {
        std::uint64_t frames = 0;      // that the slowest of these peers has not read yet
        std::uint64_t room_bytes = 0;  // how large they may be in all, beside those that are queued
    };
    // Of the peers other than `id` that have read our blocks in the last half second; unset if
    // there is none.
    std::optional<backlog> backlog_beside(std::uint32_t id) const noexcept;

  private:
    class implementation;
    std::shared_ptr<implementation> implementation_;
};

}  // namespace diskhb
