// SPDX-License-Identifier: BSD-3-Clause
// A node's counters and its view of its peers. Plain values, returned by node::statistics().
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "diskhb/counters.hpp"
#include "diskhb/node_note.hpp"
#include "diskhb/node_options.hpp"

namespace diskhb {

enum class ring_state {
    waiting_for_volume,  // missing or unreadable; retried every 250 ms
    watching_slot,       // checking that no other daemon is alive in our slot
    running,
    volume_lost,  // failed while in use; retried every 250 ms
    refused,      // the volume must not be used, see ring_error; retried every 2 s
    stopped,
};
const char* ring_state_name(ring_state state) noexcept;

enum class peer_state {
    unknown,  // no block seen since this node started
    alive,    // new beats keep arriving
    late,     // alive, but is not reading our frames within node_options::read_deadline
    silent,   // no new beat for peer_timeout
    stopped,  // the peer announced that it has stopped
    unseen,   // the volume is unreadable, so the peer's state is unknown
};
const char* peer_state_name(peer_state state) noexcept;
// Whether the peer may still be reading our frames, as far as we know.
constexpr bool is_living(peer_state state) noexcept {
    return state == peer_state::alive || state == peer_state::late || state == peer_state::unseen;
}

struct peer_status {
    std::uint32_t node_id = 0;
    peer_state state = peer_state::unknown;
    std::uint64_t incarnation = 0;
    std::chrono::nanoseconds heard_ago{0};  // time since the peer's last new beat, by our clock
    std::uint64_t frames_read = 0;          // frames addressed to us or to all nodes
    std::uint64_t frames_lost = 0;          // lost_lapped + lost_damaged + lost_gap for this peer
    std::uint64_t unread_by_peer = 0;       // our frames that the peer has not read yet
    bool acknowledges_us = false;           // the peer acknowledges our current incarnation
    // Whether the peer is reading our beats. If the peer is alive but is not reading them, the path
    // from us to the peer is broken.
    bool hears_us = false;
    // Time from the start of our write until we read the peer's acknowledgement, by our clock.
    // lag_most is the maximum since startup; the others cover the last 10 to 20 minutes.
    std::chrono::nanoseconds lag_p50{0};
    std::chrono::nanoseconds lag_p99{0};
    std::chrono::nanoseconds lag_recent_most{0};
    std::chrono::nanoseconds lag_most{0};
    std::uint64_t deadline_breaches = 0;  // our writes that the peer did not read by the deadline
    std::uint64_t deadline_bursts = 0;    // times the peer started missing the read deadline
    // From the peer's last block: its program version (16 bits each for major, minor and patch,
    // from the highest bit down; 0: not reported) and the feature bits that it supports.
    std::uint64_t program_version = 0;
    std::uint64_t features = 0;
    node_note note;  // from its last beat; see node_options::note
    // Like heard_ago, but without the beats that came too late for their frames to be delivered.
    std::optional<std::chrono::nanoseconds> timely_ago{};
};

// State of a receive volume: a replica from which we read some peers' data.
struct receive_area_status {
    std::string volume;
    std::vector<std::uint32_t> nodes;
    ring_state state = ring_state::waiting_for_volume;  // never watching_slot
    std::string error;                                  // one line; empty if there is no error
    int io_errno = 0;                                   // errno if `error` is a device error
    std::string volume_uuid;                            // empty until the volume has been read
    std::chrono::nanoseconds read_latency_p50{0};
    std::chrono::nanoseconds read_latency_p99{0};
    std::chrono::nanoseconds io_pending{0};      // age of the oldest read in flight
    std::chrono::nanoseconds table_seen_ago{0};  // time since the table was last read; 0: never
};

struct statistics {
    ring_state state = ring_state::waiting_for_volume;
    std::string ring_error;  // one line; empty if there is no error
    int io_errno = 0;        // errno if ring_error is a device error
    std::string volume;
    std::string cluster_name;  // empty until the volume has been read
    std::uint64_t incarnation = 0;
    std::optional<std::uint16_t> slot;  // ours, from 0; unset until the volume has been found
    std::uint64_t memory_bytes = 0;     // size of all buffers allocated so far
    bool is_realtime = false;           // the threads run at node_options::realtime_priority
    bool is_spare = false;              // the send volume is read at node_options::poll_spare
    // Latencies over the last 10 to 20 minutes. I/O that failed or took 2 s or more is excluded,
    // because it means that the volume was lost.
    std::chrono::nanoseconds write_latency_p50{0};
    std::chrono::nanoseconds write_latency_p99{0};
    std::chrono::nanoseconds read_latency_p50{0};
    std::chrono::nanoseconds read_latency_p99{0};
    std::chrono::nanoseconds io_pending{0};  // age of the oldest I/O in flight
    std::array<std::uint64_t, counter_count> counters{};
    std::vector<peer_status> peers;                  // sorted by node id
    std::vector<receive_area_status> receive_areas;  // in the order of node_options::receive_from
    io_backend backend = io_backend::automatic;      // in use; automatic until the node has joined
    // The id of the key that seals the volume, 0 without a seal; unset until it has been found.
    std::optional<std::uint32_t> seal_key_id;

    std::uint64_t operator[](counter which) const noexcept {
        return counters[static_cast<std::size_t>(which)];
    }
};

}  // namespace diskhb
