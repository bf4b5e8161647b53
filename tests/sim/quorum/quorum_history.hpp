// SPDX-License-Identifier: BSD-3-Clause
// Tells each simulated daemon when Corosync reports quorum, and checks that two successive quorate
// partitions share a node.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "machine.hpp"

namespace diskhb::quorum_sim {

class quorum_history {
  public:
    // Returns the violation, if there is one.
    std::string follow(std::span<const std::unique_ptr<machine>> machines, std::uint64_t now_ns) {
        std::string violation;
        for (const auto& each : machines) {
            const auto holds_up = [&](const std::unique_ptr<machine>& other) {
                return other->is_waiting() && other->ring() == each->ring() &&
                       other->has_corosync();
            };
            const bool is_quorate =
                each->has_enough_votes() && std::ranges::none_of(machines, holds_up);
            const bool is_news = each->see_quorum(is_quorate, now_ns);
            if (!is_news || !is_quorate || !rings_.insert(each->ring().sequence).second) {
                continue;
            }
            // A node that stood still may report an earlier membership late.
            if (each->may_have_old_vote(now_ns) && each->ring().sequence < last_ring_) {
                continue;
            }
            successions_ += is_excused_ ? 0 : 1;
            if (!is_excused_ && !last_.empty() && (last_ & each->members()).empty()) {
                violation = fmt::format("ring {} is quorate without a node of ring {}, at {} ns",
                                        each->ring().sequence, last_ring_, now_ns);
            }
            last_ = each->members();
            last_ring_ = each->ring().sequence;
        }
        return violation;
    }

    // Call after an override, when an older version runs, or when the volumes lose the record.
    void excuse() noexcept { is_excused_ = true; }
    const quorumd::slot_set& last() const noexcept { return last_; }
    std::uint64_t successions() const noexcept { return successions_; }

  private:
    std::set<std::uint64_t> rings_;  // that have been quorate
    quorumd::slot_set last_;
    std::uint64_t last_ring_ = 0;
    std::uint64_t successions_ = 0;  // that were judged
    bool is_excused_ = false;
};

}  // namespace diskhb::quorum_sim
