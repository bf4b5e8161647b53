// SPDX-License-Identifier: BSD-3-Clause
// Rule: another node counts as silent only when no vote of it can matter any longer
// (doc/design/quorum.md, "Silence"). Holds what the volumes show of all slots. No I/O; not
// thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "plugin/quorum/lease/block_chain.hpp"
#include "plugin/quorum/lease/clock_witness.hpp"
#include "plugin/quorum/lease/lease_context.hpp"
#include "plugin/quorum/lease/neighbour.hpp"

namespace diskhb::quorumd {

// Rule: a read proves something about the time after one of our blocks only if it was issued
// `margin` after that block was read back, because the volume may return stale data until then. Of
// two nodes that write such a block at the same time, at least one then reads the other's block.
class read_fence {
  public:
    // Puts the fence behind our block with this sequence; 0 removes it.
    void put(std::uint64_t sequence) noexcept {
        sequence_ = sequence;
        known_ns_.fill(0);
    }
    std::uint64_t sequence() const noexcept { return sequence_; }
    // Call with the sequence of our block that a read has returned.
    void show(unsigned volume, std::uint64_t sequence, const lease_context& context) noexcept {
        if (sequence_ != 0 && known_ns_[volume] == 0 && sequence >= sequence_) {
            known_ns_[volume] = context.now_ns + context.times.margin_ns;
        }
    }
    void forget(unsigned volume) noexcept { known_ns_[volume] = 0; }
    void defer(std::uint64_t missed_ns) noexcept {
        for (std::uint64_t& each : known_ns_) {
            each += each == 0 ? 0 : missed_ns;
        }
    }
    bool counts(unsigned volume, std::uint64_t issued_ns) const noexcept {
        return known_ns_[volume] != 0 && issued_ns >= known_ns_[volume];
    }

  private:
    std::uint64_t sequence_ = 0;
    std::array<std::uint64_t, volumes_max> known_ns_{};  // 0 until the block was read back
};

class neighbourhood {
  public:
    explicit neighbourhood(const lease_context& context);

    const neighbour& operator[](slot_index slot) const noexcept { return neighbours_[slot]; }
    std::span<const neighbour> all() const noexcept { return neighbours_; }
    // The highest ballot number in any block.
    std::uint64_t highest_number() const noexcept { return highest_number_; }
    // The epoch of the newest grant that another block shows to be in force; 0 if none.
    std::uint64_t newest_epoch() const noexcept;
    // How long the node in `slot` must be silent before none of its votes can matter.
    std::uint64_t take_ns(slot_index slot) const noexcept;
    // Whether the slot is damaged, and its node may have got a grant that we have never read.
    bool may_hide_grant(slot_index slot) const noexcept;
    // The latest time at which a majority of the volumes still had nothing new in `slot`, by the
    // reads behind the fence; 0 if this is not yet known for a majority.
    std::uint64_t unchanged_ns(slot_index slot, const read_fence& fence) const noexcept;

    // Processes a table. Returns for how long our clock was stopped, as its blocks show.
    std::uint64_t show(const volume_was_read& done, const block_chain& chain);
    // Call when Corosync has replaced our membership `before`. at_ns: corosync_view::end_ns().
    void change_ring(const membership_id& before, const slot_set& were, const slot_set& are,
                     std::uint64_t at_ns);
    // Call if we did not read for `missed_ns`. This period does not count as silence.
    void defer(std::uint64_t missed_ns) noexcept;
    void forget_volume(unsigned volume) noexcept;
    void forget_clocks() noexcept;

  private:
    // The membership that a node has left, and when its Corosync may have reported that.
    struct parting {
        membership_id ring;
        std::uint64_t at_ns = 0;
    };

    bool has_died(slot_index slot, std::uint64_t brief_ns) const noexcept;

    const lease_context& context_;
    std::vector<neighbour> neighbours_;
    std::vector<clock_witness> witnesses_;
    std::vector<parting> partings_;
    slot_set members_;
    std::uint64_t highest_number_ = 0;
    std::uint64_t watched_since_ns_ = 0;  // block_chain::since_ns() at the last read
};

}  // namespace diskhb::quorumd
