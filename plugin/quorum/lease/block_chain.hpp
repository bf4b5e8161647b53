// SPDX-License-Identifier: BSD-3-Clause
// Rule: everything that this node may do rests on its newest block that was read back from a
// majority of the volumes, and ends `drop` after that block was made. No I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>

#include "plugin/quorum/lease/lease_context.hpp"
#include "plugin/quorum/lease/own_blocks.hpp"

namespace diskhb::quorumd {

class block_chain {
  public:
    // What a read has shown in our slot.
    struct reading {
        std::uint64_t sequence = 0;  // of our block; 0 if there was none
        bool has_lost = false;       // the volume has lost a block that it returned before
    };

    explicit block_chain(lease_context& context)
        : context_(context), published_(context.options.slots) {}

    // When our newest confirmed block expires; 0 if there is none.
    std::uint64_t end_ns() const noexcept;
    bool holds() const noexcept { return context_.now_ns < end_ns(); }
    // When our vote and grant expire: at end_ns(), or later for a lone survivor.
    std::uint64_t right_end_ns() const noexcept { return std::max(end_ns(), held_until_ns_); }
    // Whether our blocks state the linger of a lone survivor.
    bool is_lone() const noexcept { return lone_from_ != 0; }
    // Whether our I/O is too slow to keep a vote: a block must last until the next is confirmed.
    bool is_sick() const noexcept { return !holds() || lag_ns_ > context_.times.drop_ns / 2; }
    // Whether it is too slow for a holder, whose acknowledgements take two blocks.
    bool is_slow() const noexcept { return !holds() || lag_ns_ > context_.times.drop_ns / 4; }
    // Start of the current series of confirmed blocks without a gap longer than `drop`; 0 if none.
    std::uint64_t since_ns() const noexcept { return since_ns_; }
    // When we made our first block; now, if that is still to come.
    std::uint64_t first_ns() const noexcept { return first_ns_ == 0 ? context_.now_ns : first_ns_; }
    std::uint64_t confirmed_sequence() const noexcept { return own_.confirmed_sequence(); }
    std::uint64_t last_sequence() const noexcept { return last_sequence_; }
    std::uint64_t next_sequence() const noexcept { return last_sequence_ + 1; }
    // When we made the block that another node acknowledges; 0 if it is none of our recent ones.
    std::uint64_t made_ns(const format::quorum_echo& echo) const noexcept;
    // The same for the blocks of some minutes: a node with slow I/O acknowledges late.
    std::uint64_t once_made_ns(const format::quorum_echo& echo) const noexcept;
    // Whether a block younger than half of `drop` is on this majority of the volumes.
    bool is_fresh_on(const volume_majority& majority) const noexcept;

    reading show(const volume_was_read& done);
    void set_lone(bool is_lone) noexcept;
    // Discards all blocks made so far, as if `drop` had passed.
    void start_over();
    void forget_volume(unsigned volume) noexcept { own_.forget_volume(volume); }
    // Repeats the acknowledgements of our previous incarnation until we have our own.
    void inherit(const format::quorum_block& former);
    // Gives the block its sequence and acknowledgements, and records it.
    void add(format::quorum_block& block, std::span<const neighbour> seen);

  private:
    void confirm() noexcept;

    lease_context& context_;
    own_blocks own_;
    // Per volume: when our slot became unreadable; 0 if the last read could decode the slot.
    std::array<std::uint64_t, volumes_max> torn_since_ns_{};
    echoes published_;
    std::uint64_t last_sequence_ = 0;
    std::uint64_t confirmed_ns_ = 0;  // creation time of our newest confirmed block; 0 if none
    std::uint64_t since_ns_ = 0;
    std::uint64_t first_ns_ = 0;
    std::uint64_t lag_ns_ = 0;     // from the making of that block to its confirmation
    std::uint64_t lone_from_ = 0;  // our first block with the linger of a lone survivor; 0: none
    std::uint64_t held_until_ns_ = 0;
    std::array<std::uint64_t, 512> made_ns_{};  // by sequence, modulo the size
};

}  // namespace diskhb::quorumd
