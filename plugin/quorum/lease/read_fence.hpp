// SPDX-License-Identifier: BSD-3-Clause
// Rule: a read proves something about the time after one of our blocks only if it was issued
// `margin` after that block was read back, because the volume may return stale data until then. Of
// two nodes that write such a block at the same time, at least one then reads the other's block.
#pragma once

#include <array>
#include <cstdint>

#include "plugin/quorum/lease/lease_context.hpp"

namespace diskhb::quorumd {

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

}  // namespace diskhb::quorumd
