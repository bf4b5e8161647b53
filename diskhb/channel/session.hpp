// SPDX-License-Identifier: BSD-3-Clause
// One side of a channel, as a pure state machine: tracks outstanding messages, chooses the path,
// and decides when to abandon a path (doc/design/channel.md). It has no sockets and no clock: times
// are passed in, in ns of any monotonic clock. Not thread-safe.
//
// Messages are numbered from 0 for each pair of incarnations, regardless of their path. After a
// path change, everything that the peer's application has not yet consumed is resent on the new
// path, oldest first; the peer drops duplicates. Each path thus carries a stream without gaps, and
// ordering requires no coordination between the paths.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "channel/payload_store.hpp"
#include "channel/wire.hpp"

namespace diskhb::channels {

// Time limits in heartbeats; see doc/design/channel.md, "When the path changes".
inline constexpr std::uint64_t silence_beats = 2;          // until a silent network is abandoned
inline constexpr std::uint64_t volume_silence_beats = 10;  // until a silent volume is disconnected
inline constexpr std::uint64_t return_beats = 5;           // until a working network is used again

// Window space that a message takes up in addition to its payload.
inline constexpr std::size_t message_overhead_bytes = 64;
inline constexpr std::size_t window_bytes_min = 2 << 20;

struct session_options {
    std::uint64_t incarnation = 0;  // random number that identifies this session; not 0
    std::uint64_t heartbeat_ns = 0;
    std::uint64_t window_bytes = 0;
};

// A frame to write, header first. Keeps its payload alive, even if the session
// discards the message.
struct outgoing {
    header_bytes header{};
    std::shared_ptr<const std::byte[]> payload;
    std::size_t payload_bytes = 0;
};

class session {
  public:
    session(session_options options, std::uint64_t now_ns);

    // -- the application
    // Errors: window_shut, too_long.
    boost::system::error_code add(std::span<const std::byte> message);
    // Call when the application has consumed the oldest message delivered to it. `of_restarts` is
    // the value of counted().restarts when that message arrived; messages from earlier incarnations
    // of the peer are ignored.
    void on_taken(std::size_t message_bytes, std::uint64_t of_restarts) noexcept;

    // -- connections
    // Sets the fields of our hello that describe this session.
    void fill(hello& ours) const noexcept;
    enum class welcome {
        accepted,
        accepted_alone,  // accepted, but the peer restarted: close the other path's connection
        refused,         // the hello is invalid, our own, or from a second instance of the peer
    };
    // Whether the peer's hello is a reply to ours. A connection from a process that has exited may
    // remain in the backlog for a long time, so the accepting side relies only on a reply to its
    // own hello.
    bool is_answer(const hello& theirs) const noexcept {
        return theirs.known_incarnation == options_.incarnation;
    }
    // Call when both sides have sent their hello on a new connection, which replaces any
    // earlier one on that path.
    welcome on_connected(path which, const hello& theirs, std::uint64_t now_ns);
    void on_closed(path which);
    // Call when bytes have been received; the frames may be incomplete.
    void on_bytes(path which, std::size_t bytes) noexcept;
    // Call when the last bytes received belong to a message that is still incomplete.
    void on_part_of_message(path which, std::uint64_t now_ns) noexcept;
    enum class frame_action { nothing, deliver, malformed };
    // Processes a complete frame with correct checksums. If the result is
    // `malformed`, close the connection.
    frame_action on_frame(path which, const frame_header& frame, std::uint64_t now_ns) noexcept;

    // -- time
    // Call at next_time_ns() or earlier. Returns true for each path whose connection must be closed
    // because it has been silent for too long; then call on_closed().
    std::array<bool, path_count> on_time(std::uint64_t now_ns);
    std::uint64_t next_time_ns() const noexcept;

    // -- output
    // The next frame to write on this path's connection. Call until the result is nullopt.
    std::optional<outgoing> next_output(path which);
    bool has_output(path which) const noexcept;
    // Call before closing: makes the next output acknowledge all messages that the application has
    // consumed.
    void owe_acknowledgements() noexcept;

    // -- events; each is reported once
    std::optional<std::optional<path>> take_path_change() noexcept;
    std::optional<std::uint64_t> take_restart() noexcept;  // number of messages discarded
    // Whether there is room for the largest message again after add() has returned window_shut.
    bool take_room() noexcept;

    std::optional<path> active() const noexcept { return active_; }
    bool is_connected(path which) const noexcept { return links_[index_of(which)].is_connected; }
    std::uint64_t waiting() const noexcept { return outbox_.size(); }
    std::uint64_t waiting_bytes() const noexcept { return outbox_bytes_; }
    std::uint64_t heartbeat_ns() const noexcept { return heartbeat_ns_; }

    struct counts {
        std::uint64_t sent = 0;
        std::uint64_t delivered = 0;
        std::uint64_t resent = 0;
        std::uint64_t duplicates = 0;
        std::uint64_t path_changes = 0;
        std::uint64_t silences = 0;
        std::uint64_t restarts = 0;
    };
    const counts& counted() const noexcept { return counts_; }

  private:
    struct link {
        bool is_connected = false;
        bool beat_owed = false;
        bool answer_owed = false;
        std::uint64_t sent_bytes = 0;       // size of all frames sent on this connection
        std::uint64_t heard_bytes = 0;      // how many of sent_bytes the peer has received
        std::uint64_t received_bytes = 0;   // size of all frames received
        std::uint64_t reported_wanted = 0;  // last value of taken_ sent on this connection
        std::uint64_t next_beat_ns = 0;
        std::uint64_t proven_ns = 0;  // when data last proved that the connection works both ways
        std::uint64_t silent_ns = 0;  // time since proven_ns, excluding our own stalls
        std::uint64_t steady_ns = 0;  // time since silent_ns last exceeded 1.5 heartbeats
    };
    static void prove(link& which, std::uint64_t now_ns) noexcept;
    link& at(path which) noexcept { return links_[index_of(which)]; }
    const link& at(path which) const noexcept { return links_[index_of(which)]; }
    bool is_usable(path which) const noexcept;
    void choose() noexcept;
    void use(std::optional<path> which) noexcept;
    void forget_peer();
    bool release(std::uint64_t wanted) noexcept;
    std::uint64_t window() const noexcept;
    bool may_send_next() const noexcept;
    bool owes_acknowledgement(path which) const noexcept;

    session_options options_;
    std::uint64_t heartbeat_ns_;     // the longer of the two sides' heartbeats
    std::uint64_t peer_window_ = 0;  // the peer's window in bytes; 0 if not yet known
    std::uint64_t peer_incarnation_ = 0;

    // Outgoing messages are numbered [base_, base_ + outbox_.size()): those before sent_ have been
    // sent on the active path, those before high_ on any path. Until the peer's window is known, we
    // may accept more messages than fit in that window. The window therefore limits flight_bytes_,
    // the size of [base_, sent_).
    payload_store payloads_;
    std::deque<payload_store::kept> outbox_;
    std::uint64_t outbox_bytes_ = 0;
    std::uint64_t flight_bytes_ = 0;
    std::uint64_t base_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t high_ = 0;

    // Incoming messages: those before expected_ have arrived, those before taken_ have been
    // consumed by the application.
    std::uint64_t expected_ = 0;
    std::uint64_t taken_ = 0;
    std::uint64_t untaken_bytes_ = 0;
    std::uint64_t taken_unsaid_bytes_ = 0;  // size of messages consumed but not acknowledged yet

    std::array<link, path_count> links_;
    std::optional<path> active_;
    bool network_was_lost_ = false;
    std::uint64_t last_time_ns_;

    bool path_changed_ = false;
    bool was_refused_ = false;
    std::optional<std::uint64_t> restart_;
    counts counts_;
};

}  // namespace diskhb::channels
