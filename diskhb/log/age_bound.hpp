// SPDX-License-Identifier: BSD-3-Clause
// Upper bound on the age of a peer's frame, computed without comparing the clocks of two nodes.
// Performs no I/O and reads no clock.
//
// A table block contains the time at which it was encoded, and a frame the time at which it was
// submitted, both by the writer's clock: the difference is the frame's age when the block was
// encoded. To this we add an upper bound on the time that has passed since the encoding. There are
// two such bounds; the lower one applies.
//
// First bound, the echo: a table block contains the number of the last beat that its writer has
// read from us. The writer thus encoded the block after we had encoded that beat. The time since we
// encoded the beat is an upper bound on the block's age, no matter how late, how often or in which
// order the block was copied. If a later block of the same incarnation has no newer echo, its age
// follows from the writer's clock: between the two blocks, our clock has advanced at least 98 % as
// far as the writer's clock, because clock rates may differ by up to 2 %.
//
// Second bound, the order of the blocks, valid only on a volume that we share with the writer:
// - The last read that still returned the writer's previous block did not return the new one, so
//   the new block became visible after that read was issued.
// - A block may become visible long after it was encoded. We compare two durations: the time
//   between two blocks by the writer's clock, and the time between our first reads of them by our
//   own clock. If the second duration is longer, the excess is additional delay of the second
//   block. The computed delay decays by 1/50 of the elapsed time, so that errors from clock rates
//   that differ by up to 2 % do not accumulate.
// - This comparison shows only changes in the delay. The delay of the first block is unknown, but
//   bounded: a writer encodes a block after the write of the previous one has completed, and so
//   after the last read that did not return the previous one. So no delay is longer than the time
//   from that read to the last read that did not return the new block. The shortest such time
//   limits the uncertainty about the delay of the first block.
//
// The second bound is not valid on a replica: a block may be encoded while the previous one is
// still waiting to be copied, and a constant delay cannot be detected.
//
// Both bounds add durations measured by two clocks, which is wrong if one of the clocks stops for a
// while, as in a paused virtual machine. So we also track, by our clock, the `earliest` and the
// `latest` time at which the last block can have been encoded: `earliest` follows from the block's
// echo, or from the last read that did not return the previous block; `latest` is when we first
// read the block. Both advance with the writer's clock from block to block.
// - If the `earliest` time of a block is later than the time at which we read it, our clock has
//   stopped since the previous block. All known delays, of all peers, are then invalid, and
//   everything encoded before that moment has an unknown age; see forget_before().
// - If the `earliest` time of a block is later than its `latest` time, the writer's clock has
//   stopped. Frames submitted before this block was encoded may have waited during the pause, so
//   their age is unknown.
// - Differing clock rates can hide a pause of up to 1/25 of the time between two blocks. If that is
//   more than `tolerance_ns`, it is added to the age of frames submitted before the second block.
// - After our clock pauses, and when an incarnation is first seen, a single block does not prove
//   when its frames were submitted: the writer's clock may have stopped too. So only frames
//   submitted after the writer's next block have a known age.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace diskhb::log {

// Whether a peer's blocks are read from the volume that it writes to, or from a copy of that
// volume.
enum class block_source { shared_volume, copy };

class age_bound {
  public:
    // Clock pauses shorter than this are not detected, so ages may be too low by up to this much.
    static constexpr std::uint64_t tolerance_ns = 10'000'000;

    explicit age_bound(block_source source = block_source::shared_volume) noexcept
        : source_(source) {}

    // Switches to a new incarnation of the peer. Its first block was encoded at clock_ns by the
    // writer's clock and first seen at seen_ns. unseen_ns: issue time of the last read that did not
    // return this block; 0 if there was no such read.
    void restart(std::uint64_t clock_ns, std::uint64_t unseen_ns, std::uint64_t seen_ns) noexcept {
        witnessed_ns_ = 0;
        lose_bounds();
        latest_ns_ = seen_ns;
        remember(clock_ns, unseen_ns, seen_ns);
    }

    // Whether a block encoded at clock_ns, by this or a later incarnation of the same node, shows
    // that our clock has stopped: the writer's clock has advanced further than would otherwise be
    // possible.
    bool shows_standstill(std::uint64_t clock_ns, std::uint64_t seen_ns) const noexcept {
        const std::uint64_t forward_ns = forward(theirs_since(clock_ns));
        return earliest_ns_ != 0 &&
               earliest_ns_ + forward_ns - forward_ns / 50 > seen_ns + tolerance_ns;
    }

    // Processes the next block of the same incarnation. Returns true if it shows that our clock has
    // stopped; everything known about this peer is then discarded, as by forget_before(seen_ns).
    [[nodiscard]] bool advance(std::uint64_t clock_ns, std::uint64_t unseen_ns,
                               std::uint64_t seen_ns) noexcept {
        const bool stood_still = shows_standstill(clock_ns, seen_ns);
        if (source_ == block_source::shared_volume) {
            witnessed_ns_ = std::max(witnessed_ns_, last_unseen_ns_);
        }
        if (stood_still) {
            forget_before(seen_ns);
            latest_ns_ = seen_ns;
            remember(clock_ns, unseen_ns, seen_ns);
            return true;
        }
        const std::int64_t theirs = theirs_since(clock_ns);
        const std::uint64_t forward_ns = forward(theirs);
        const std::uint64_t least_ns = forward_ns - forward_ns / 50;
        remember_gap(clock_ns, std::max(forward_ns, seen_ns - seen_ns_));
        advance_delay(theirs, unseen_ns, seen_ns);
        latest_ns_ = std::min(seen_ns, latest_ns_ + forward_ns + forward_ns / 49);
        if (earliest_ns_ != 0) {
            earliest_ns_ = std::min(earliest_ns_ + least_ns, seen_ns);
        }
        earliest_ns_ = std::max(earliest_ns_, witnessed_ns_);
        if (encoded_after_ns_ != 0) {
            encoded_after_ns_ = std::min(encoded_after_ns_ + least_ns, seen_ns);
        }
        const std::uint64_t unseen_before_ns = unseen_ns_;
        remember(clock_ns, unseen_ns, seen_ns);
        if (!has_next_) {
            has_next_ = true;
            submitted_after_ns_ = clock_ns;
        }
        longest_ns_ = unseen_before_ns == 0 ? unknown_ns
                                            : static_cast<std::int64_t>(unseen_ns_) -
                                                  static_cast<std::int64_t>(unseen_before_ns);
        check_peers_clock();
        return false;
    }

    // Processes the echo in the last block. encoded_ns: when we encoded the echoed beat, by our
    // clock; 0 if there is no echo.
    void on_echo(std::uint64_t encoded_ns) noexcept {
        // The block was encoded before we read it, so a later echo time cannot be right.
        const std::uint64_t after_ns = std::min(encoded_ns, seen_ns_);
        witnessed_ns_ = std::max(witnessed_ns_, after_ns);
        earliest_ns_ = std::max(earliest_ns_, after_ns);
        if (encoded_ns > floor_ns_) {
            encoded_after_ns_ = std::max(encoded_after_ns_, after_ns);
        }
        check_peers_clock();
    }

    // Must be called when our clock has stopped at some time before floor_ns. Blocks encoded and
    // frames submitted before floor_ns then have an unknown age. witnessed_ns_ remains valid,
    // because our clock never goes backwards, and is needed: the very next block may show another
    // clock pause.
    void forget_before(std::uint64_t floor_ns) noexcept {
        if (floor_ns <= floor_ns_) {
            return;
        }
        floor_ns_ = floor_ns;
        lose_bounds();
        earliest_ns_ = witnessed_ns_;
        unseen_ns_ = 0;
    }

    // Maximum age, at now_ns by our clock, of a frame submitted at submitted_ns by the writer's
    // clock. UINT64_MAX if the age is unknown: the frame was submitted after the last block was
    // encoded, or it may have waited while a clock was stopped.
    std::uint64_t of(std::uint64_t submitted_ns, std::uint64_t now_ns) const noexcept {
        const std::uint64_t before_ns = clock_ns_ - submitted_ns;
        if (submitted_ns > clock_ns_ || before_ns > unknown_ns || !has_next_ ||
            submitted_ns <= submitted_after_ns_) {
            return UINT64_MAX;
        }
        std::uint64_t since_ns = unknown_ns;
        if (encoded_after_ns_ != 0) {
            since_ns = now_ns - encoded_after_ns_;
        }
        if (source_ == block_source::shared_volume) {
            since_ns = std::min(since_ns, delay_ns() + now_ns - unseen_ns_);
        }
        return before_ns + since_ns + hidden_ns(submitted_ns);
    }

    // Lower bound, derived from echoes, on the time when the last block was encoded, by our clock;
    // 0 if this incarnation has not echoed any of our beats.
    std::uint64_t encoded_after_ns() const noexcept { return encoded_after_ns_; }

    // The same by our clock alone, so that no jump of the writer's clock can raise it.
    std::uint64_t witnessed_ns() const noexcept { return witnessed_ns_; }

    // Upper bound on how long after its encoding a read still missed the newest block.
    // Derived from the intervals between blocks.
    std::uint64_t delay_ns() const noexcept {
        return static_cast<std::uint64_t>(delay_ns_ + doubt_ns_);
    }

    // Number of times that a block showed that the writer's clock had stopped.
    std::uint64_t peer_standstills() const noexcept { return peer_standstills_; }

  private:
    static constexpr std::int64_t unknown_ns = std::int64_t{1} << 60;  // 36 years

    // How far the writer's clock has advanced since the last block. Clamped, because values read
    // from the volume could overflow a sum.
    std::int64_t theirs_since(std::uint64_t clock_ns) const noexcept {
        return std::clamp(static_cast<std::int64_t>(clock_ns - clock_ns_), -unknown_ns, unknown_ns);
    }
    static std::uint64_t forward(std::int64_t theirs) noexcept {
        return static_cast<std::uint64_t>(std::max<std::int64_t>(theirs, 0));
    }

    // The longest pause in either clock that can go undetected between two blocks.
    struct gap {
        std::uint64_t clock_ns = 0;  // the writer's clock in the second block
        std::uint64_t hides_ns = 0;
    };
    void remember_gap(std::uint64_t clock_ns, std::uint64_t lasted_ns) noexcept {
        if (lasted_ns / 25 > tolerance_ns) {
            std::copy_backward(long_gaps_.begin(), long_gaps_.end() - 1, long_gaps_.end());
            long_gaps_.front() = {clock_ns, lasted_ns / 25};
        }
    }
    std::uint64_t hidden_ns(std::uint64_t submitted_ns) const noexcept {
        std::uint64_t sum_ns = 0;
        for (const gap& each : long_gaps_) {
            if (submitted_ns > each.clock_ns) {
                break;
            }
            sum_ns += each.hides_ns;
        }
        return sum_ns;
    }

    void lose_bounds() noexcept {
        delay_ns_ = 0;
        doubt_ns_ = unknown_ns;
        longest_ns_ = unknown_ns;
        encoded_after_ns_ = 0;
        earliest_ns_ = 0;
        has_next_ = false;
        long_gaps_ = {};
    }

    void advance_delay(std::int64_t theirs, std::uint64_t unseen_ns,
                       std::uint64_t seen_ns) noexcept {
        const auto ours = static_cast<std::int64_t>(seen_ns - seen_ns_);
        const std::int64_t longest =
            unseen_ns_ == 0 ? unknown_ns : static_cast<std::int64_t>(unseen_ns - unseen_ns_);
        const std::int64_t delay = delay_ns_ + ours - theirs - ours / 50;
        delay_ns_ = std::clamp<std::int64_t>(delay, 0, unknown_ns);
        // A negative value means that this block's delay is lower than the lowest delay so far. The
        // upper bound on the lowest delay then decreases by the same amount.
        doubt_ns_ += std::min<std::int64_t>(delay, 0);
        doubt_ns_ = std::max<std::int64_t>(std::min(doubt_ns_, longest - delay_ns_), 0);
    }

    void check_peers_clock() noexcept {
        if (earliest_ns_ <= latest_ns_ + tolerance_ns) {
            return;
        }
        ++peer_standstills_;
        latest_ns_ = seen_ns_;
        submitted_after_ns_ = clock_ns_;
        // The apparent delay was caused by a pause in the writer's clock.
        delay_ns_ = 0;
        doubt_ns_ = longest_ns_;
    }

    // Stores the times of the last block. If the read at unseen_ns was issued before floor_ns_, our
    // clock has stopped since then, and that read does not limit the age of the block.
    void remember(std::uint64_t clock_ns, std::uint64_t unseen_ns, std::uint64_t seen_ns) noexcept {
        clock_ns_ = clock_ns;
        last_unseen_ns_ = unseen_ns;
        unseen_ns_ = unseen_ns < floor_ns_ ? 0 : unseen_ns;
        seen_ns_ = seen_ns;
    }

    block_source source_;
    std::uint64_t clock_ns_ = 0;
    // Issue time of the newest read that did not return the last block yet. unseen_ns_ is 0 if that
    // read was issued before floor_ns_.
    std::uint64_t unseen_ns_ = 0;
    std::uint64_t last_unseen_ns_ = 0;
    std::uint64_t seen_ns_ = 0;
    std::int64_t delay_ns_ = 0;             // delay in excess of the lowest delay so far
    std::int64_t doubt_ns_ = unknown_ns;    // upper bound on the lowest delay so far
    std::int64_t longest_ns_ = unknown_ns;  // upper bound on the delay of the last block
    std::uint64_t encoded_after_ns_ = 0;
    std::uint64_t earliest_ns_ = 0;   // earliest possible encoding time of last block; 0: unknown
    std::uint64_t witnessed_ns_ = 0;  // lower bound on earliest_ns_, found by our clock alone
    std::uint64_t latest_ns_ = 0;
    std::uint64_t floor_ns_ = 0;
    bool has_next_ = false;  // the peer's second block has been seen; reset by forget_before()
    // Frames submitted up to this time (by the writer's clock) have an unknown age.
    std::uint64_t submitted_after_ns_ = 0;
    // The most recent gaps of more than 250 ms between the peer's blocks, newest first: as many as
    // fit into the longest TTL, which is 10 s.
    std::array<gap, 40> long_gaps_{};
    std::uint64_t peer_standstills_ = 0;
};

}  // namespace diskhb::log
