// SPDX-License-Identifier: BSD-3-Clause
// Counts, for each reader, the newest frames of our log that it need not read: keepalives for other
// nodes (doc/design/format.md, "Node table"). Performs no I/O; used only by the flusher's thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "format/table_block.hpp"
#include "log/work.hpp"

namespace diskhb::log {

class skip_tally {
  public:
    // `area` begins with the `count` frames of a batch that has been written.
    void on_batch(std::span<const std::byte> area, std::uint64_t first_sequence,
                  std::uint32_t count, const datagram_classifier* classify) noexcept {
        if (first_sequence != end_) {
            needed_until_.fill(first_sequence);  // readers must notice the gap
        }
        end_ = first_sequence + count;
        format::frame_reader frames(area);
        for (std::uint64_t sequence = first_sequence; sequence != end_; ++sequence) {
            const format::frame one = *frames.next();
            // Work concerns all nodes: it ends their slow polling.
            if (one.destination == format::every_slot ||
                (work_of(one, classify) & work::any) != 0) {
                needed_until_.fill(end_);
                return;
            }
            needed_until_[one.destination % needed_until_.size()] = sequence + 1;
        }
    }

    format::skippable_frames before(std::uint64_t head_sequence) const noexcept {
        format::skippable_frames counts{};
        if (head_sequence == end_) {
            std::ranges::transform(needed_until_, counts.begin(), [this](std::uint64_t needed) {
                return static_cast<std::uint8_t>(std::min<std::uint64_t>(end_ - needed, UINT8_MAX));
            });
        }
        return counts;
    }

  private:
    std::uint64_t end_ = 0;  // the sequence after the last batch
    std::array<std::uint64_t, std::tuple_size_v<format::skippable_frames>> needed_until_{};
};

}  // namespace diskhb::log
