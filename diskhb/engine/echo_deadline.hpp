// SPDX-License-Identifier: BSD-3-Clause
// Measures, using only our own clock, how long a peer takes to read our writes: from the start of a
// write to the first block from the peer that acknowledges it. Detects when this exceeds the read
// deadline; the peer is then reported as `late`. A pure state machine; not thread-safe, so its
// owner must lock it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/latency.hpp"
#include "log/sequence.hpp"

namespace diskhb::engine {

class echo_deadline {
  public:
    // With deadline_ns 0, there is no deadline and the peer is never reported as `late`.
    explicit echo_deadline(std::uint64_t deadline_ns) noexcept : deadline_ns_(deadline_ns) {}

    // Records a write that began at begun_ns and contains frames for the peer. The numbers of these
    // frames are below end_sequence. While outstanding_most writes are unacknowledged, further ones
    // are not tracked.
    void on_written(std::uint64_t end_sequence, std::uint64_t begun_ns) noexcept {
        if (used_ < outstanding_most) {
            at(used_++) = {end_sequence, begun_ns};
        }
    }

    // Processes a new block from the peer, which acknowledges everything before read_sequence and
    // echoes a beat that we encoded at encoded_ns (0 if unknown).
    void on_echo(std::uint64_t read_sequence, std::uint64_t encoded_ns,
                 std::uint64_t now_ns) noexcept {
        step(now_ns);
        while (used_ > 0 && !log::before(read_sequence, at(0).end_sequence)) {
            const std::uint64_t lag_ns = now_ns - std::min(now_ns, at(0).begun_ns);
            lag_.record(lag_ns, now_ns);
            most_ns_ = std::max(most_ns_, lag_ns);
            is_late_ = is_over(lag_ns);
            first_ = (first_ + 1) % outstanding_most;
            --used_;
            overdue_ -= std::min<std::size_t>(overdue_, 1);
        }
        // If no writes are outstanding, a beat echoed in time means that the peer is meeting the
        // read deadline again.
        if (used_ == 0 && encoded_ns != 0 && !is_over(now_ns - std::min(now_ns, encoded_ns))) {
            is_late_ = false;
        }
    }

    // Counts the writes whose deadline has passed since the last call.
    void step(std::uint64_t now_ns) noexcept {
        const std::size_t overdue = overdue_at(now_ns);
        breaches_ += overdue - overdue_;
        bursts_ += overdue != overdue_ && !is_late_ ? 1 : 0;
        is_late_ = is_late_ || overdue != overdue_;
        overdue_ = overdue;
    }

    // Call when the peer is not alive or is not acknowledging our incarnation: no acknowledgement
    // of earlier writes is expected then.
    void restart() noexcept {
        used_ = 0;
        overdue_ = 0;
        is_late_ = false;
    }

    // is_late(), breaches() and bursts() include deadlines that have passed since the last step().
    bool is_late(std::uint64_t now_ns) const noexcept {
        return is_late_ || overdue_at(now_ns) != overdue_;
    }
    std::uint64_t breaches(std::uint64_t now_ns) const noexcept {
        return breaches_ + overdue_at(now_ns) - overdue_;
    }
    // Number of times the peer started missing the read deadline.
    std::uint64_t bursts(std::uint64_t now_ns) const noexcept {
        return bursts_ + (!is_late_ && overdue_at(now_ns) != overdue_ ? 1 : 0);
    }
    const recent_latency& lag() const noexcept { return lag_; }
    std::uint64_t lag_most_ns() const noexcept { return most_ns_; }

  private:
    static constexpr std::size_t outstanding_most = 1024;
    struct written {
        std::uint64_t end_sequence = 0;
        std::uint64_t begun_ns = 0;
    };

    written& at(std::size_t index) noexcept {
        return outstanding_[(first_ + index) % outstanding_most];
    }
    const written& at(std::size_t index) const noexcept {
        return outstanding_[(first_ + index) % outstanding_most];
    }
    bool is_over(std::uint64_t lag_ns) const noexcept {
        return deadline_ns_ != 0 && lag_ns > deadline_ns_;
    }
    // Number of outstanding writes, counted from the oldest, that are past the deadline.
    std::size_t overdue_at(std::uint64_t now_ns) const noexcept {
        std::size_t count = overdue_;
        while (count < used_ && at(count).begun_ns < now_ns &&
               is_over(now_ns - at(count).begun_ns)) {
            ++count;
        }
        return count;
    }

    std::uint64_t deadline_ns_;
    std::array<written, outstanding_most> outstanding_{};  // a ring buffer
    std::size_t first_ = 0;
    std::size_t used_ = 0;
    std::size_t overdue_ = 0;  // number of outstanding writes already counted as breaches
    bool is_late_ = false;
    std::uint64_t breaches_ = 0;
    std::uint64_t bursts_ = 0;
    std::uint64_t most_ns_ = 0;
    recent_latency lag_;
};

}  // namespace diskhb::engine
