// SPDX-License-Identifier: BSD-3-Clause
// Decides from a peer's beats whether the peer is alive, using only our own monotonic clock. A pure
// state machine: step(observation, now) -> state.
//
// A peer becomes silent only after we have watched it for the entire timeout without seeing a beat.
// The time between two reads counts as at most a quarter of the timeout, because whatever stalled
// us (the process or the volume) may have stalled the peer too. A dead peer is thus detected even
// if every read is slow, unless the reads are an entire timeout apart.
#pragma once

#include <cstdint>

#include "diskhb/statistics.hpp"

namespace diskhb::log {

enum class observation {
    nothing_new,  // the table was read; no new beat in the peer's block
    beat,         // a new, intact block in state running
    farewell,     // a new, intact block in state stopped
    unreadable,   // the table could not be read
};

// The current state of a peer whose state was `last` when the table was last read, unread_ns ago.
constexpr peer_state state_unread(peer_state last, std::uint64_t unread_ns,
                                  std::uint64_t timeout_ns) noexcept {
    const bool fades = last == peer_state::alive || last == peer_state::silent;
    return fades && unread_ns >= timeout_ns ? peer_state::unseen : last;
}

class liveness {
  public:
    // timeout_ns: how long a peer may go without a beat before it is considered dead (silent).
    explicit liveness(std::uint64_t timeout_ns) noexcept : timeout_ns_(timeout_ns) {}

    peer_state step(observation seen, std::uint64_t now_ns) noexcept;
    peer_state state() const noexcept { return state_; }
    // When the last beat was seen; 0 if none has been seen.
    std::uint64_t heard_ns() const noexcept { return heard_ns_; }

  private:
    std::uint64_t timeout_ns_;
    std::uint64_t heard_ns_ = 0;
    std::uint64_t watched_ns_ = 0;  // how long we have watched without seeing a beat
    std::uint64_t last_read_ns_ = 0;
    peer_state state_ = peer_state::unknown;
};

}  // namespace diskhb::log
