// SPDX-License-Identifier: BSD-3-Clause
// Derives the interval between polls from the gaps between recent frames, ours included
// (doc/design/engine.md, "The budget"). A pure state machine; not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "log/work.hpp"

namespace diskhb::engine {

class rhythm {
  public:
    // The interval while frames move, unless the nodes take turns quickly.
    static constexpr std::uint64_t brisk_ns = 2'000'000;

    // `is_bulk`: so much that a reader that slept could be overtaken.
    void on_work(format::slot_index sender, log::work_set seen, bool is_bulk,
                 std::uint64_t now_ns) noexcept {
        const bool is_turn = std::exchange(sender_, sender) != sender;
        if (!log::has_data(seen)) {
            return;
        }
        data_ns_ = now_ns;
        // Faster polls do not speed up a stream that nothing answers.
        if (is_turn || is_bulk) {
            gaps_ns_ = {now_ns - std::exchange(turn_ns_, now_ns), gaps_ns_[0]};
        }
    }
    void on_movement(std::uint64_t now_ns) noexcept { moved_ns_ = now_ns; }

    std::uint64_t interval_ns(std::uint64_t now_ns) const noexcept {
        const std::uint64_t for_turns_ns = std::max(std::ranges::min(gaps_ns_) / polls_per_gap,
                                                    (now_ns - turn_ns_) / part_after_turn);
        const std::uint64_t for_pause_ns = std::min((now_ns - moved_ns_) / part_after_movement,
                                                    (now_ns - data_ns_) / part_after_data);
        return std::min(for_turns_ns, std::max(for_pause_ns, brisk_ns));
    }
    format::slot_index last_sender() const noexcept { return sender_; }

  private:
    static constexpr std::uint64_t polls_per_gap = 4;
    // In a pause, the interval grows as this part of the time that has passed.
    static constexpr std::uint64_t part_after_turn = 16;
    static constexpr std::uint64_t part_after_data = 64;
    static constexpr std::uint64_t part_after_movement = 2;

    format::slot_index sender_ = 0;
    std::uint64_t moved_ns_ = 0;
    std::uint64_t data_ns_ = 0;
    std::uint64_t turn_ns_ = 0;  // data that followed a frame of another node
    // The last two, since a question and its answer are a long gap and a short one.
    std::array<std::uint64_t, 2> gaps_ns_{UINT64_MAX, UINT64_MAX};
};

}  // namespace diskhb::engine
