// SPDX-License-Identifier: BSD-3-Clause
// Records when our own clock was last found to have stopped for a while (age_bound.hpp detects this
// from the blocks of one peer). All readers and the flusher of a node share this time and discard
// all frames from before it (doc/design/engine.md, "Clocks that stand still").
//
// A forward jump in a peer's clock looks like a pause in our own clock, so each peer's evidence is
// accepted at most testimonies_most times per testimony_time_ns; beyond that, only that peer's
// frames are discarded. Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>

#include "base/priority_mutex.hpp"
#include "format/geometry.hpp"

namespace diskhb::log {

class clock_watch {
  public:
    static constexpr std::uint64_t testimonies_most = 8;
    static constexpr std::uint64_t testimony_time_ns = 60'000'000'000;

    // Records that a block from that peer, read at now_ns, shows that our clock has stopped.
    // Returns false if the peer has reported this too often to be trusted.
    bool on_testimony(format::slot_index peer, std::uint64_t now_ns) noexcept {
        const std::lock_guard guard(lock_);
        witness& from = witnesses_[peer % witnesses_.size()];
        if (from.count == 0 || now_ns - from.since_ns >= testimony_time_ns) {
            from = {now_ns, 0};
        }
        if (from.count == testimonies_most) {
            return false;
        }
        ++from.count;
        if (floor_ns_.load(std::memory_order_relaxed) < now_ns) {
            floor_ns_.store(now_ns, std::memory_order_release);
        }
        return true;
    }

    // When our clock was last found to have stopped; 0 if never. Everything from before this time
    // has an unknown age. If a reader updates this time and then posts an acknowledgement, the
    // flusher sees the new time once it has taken that acknowledgement, because both use the lock
    // of the acknowledgement board.
    std::uint64_t floor_ns() const noexcept { return floor_ns_.load(std::memory_order_acquire); }

  private:
    struct witness {
        std::uint64_t since_ns = 0;
        std::uint64_t count = 0;
    };

    priority_mutex lock_;
    std::array<witness, format::slots_max> witnesses_{};
    std::atomic<std::uint64_t> floor_ns_{0};
};

}  // namespace diskhb::log
