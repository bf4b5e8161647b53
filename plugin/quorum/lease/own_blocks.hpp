// SPDX-License-Identifier: BSD-3-Clause
// The blocks that this node has written: when each was created, which blocks of other nodes had
// been read by then, and which of this node's blocks have been read back from a majority of the
// volumes. No I/O; not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <vector>

#include "plugin/quorum/lease/neighbour.hpp"

namespace diskhb::quorumd {

// One acknowledgement per slot.
using echoes = std::vector<format::quorum_echo>;

class own_blocks {
  public:
    struct record {
        std::uint64_t sequence = 0;
        std::uint64_t made_ns = 0;
        echoes heard;  // the newest block that we had read from each slot before made_ns
    };

    // Records a new block; `sequence` must be one higher than the last.
    // The caller fills in `heard`.
    record& add(std::uint64_t sequence, std::uint64_t now_ns);
    // Call with the sequence of our block that a read of the volume returned, or 0 if it returned
    // none. Returns false if the volume has lost a block that it returned before. In that case, the
    // blocks created so far no longer count on this volume.
    bool show(unsigned volume, std::uint64_t sequence, const volume_majority& majority);
    // Call if the blocks created so far must no longer count on any volume.
    void start_over() noexcept;

    // The sequence of our newest block that was read back from a majority of the volumes, as
    // defined by `majority`.
    std::uint64_t confirmed_by(const volume_majority& majority) const noexcept {
        return majority.reached(on_volume_);
    }
    // Call when the index `volume` is reassigned to another volume.
    void forget_volume(unsigned volume) noexcept { on_volume_[volume] = floor_[volume] = 0; }

    // The newest block confirmed by the latest reads of a majority of the volumes; nullptr if there
    // is none, or if its record was dropped.
    const record* confirmed() const noexcept { return find(confirmed_); }
    std::uint64_t confirmed_sequence() const noexcept { return confirmed_; }
    // The record of the block with this sequence number. nullptr if we have not created such a
    // block, or if its record was dropped.
    const record* find(std::uint64_t sequence) const noexcept;
    // Drops the records of all blocks created before `time_ns`, but always keeps the last record.
    void forget_before(std::uint64_t time_ns) noexcept;

  private:
    std::array<std::uint64_t, volumes_max> on_volume_{};  // our sequence, as last read back
    std::array<std::uint64_t, volumes_max> floor_{};      // only higher sequences get confirmed
    std::uint64_t last_made_ = 0;
    std::uint64_t confirmed_ = 0;
    std::deque<record> records_;
    std::vector<echoes> spare_;  // buffers from dropped records, for reuse
};

}  // namespace diskhb::quorumd
