// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/clock_witness.hpp"

#include <algorithm>

#include "plugin/quorum/lease/timing.hpp"

namespace diskhb::quorumd {

std::uint64_t clock_witness::hear(const testimony& block, std::uint64_t spacing_ns) {
    if (block.incarnation != incarnation_) {
        incarnation_ = block.incarnation;
        marks_.clear();
    }
    std::uint64_t missing_ns = 0;
    for (const mark& each : marks_) {
        if (block.clock_ns <= each.theirs_ns || block.read_ns < each.ours_ns) {
            continue;
        }
        // Assume that our clock is the slowest possible, and the writer's clock the fastest. Divide
        // first to avoid overflow: the block may contain any value.
        const std::uint64_t least_ns =
            (block.clock_ns - each.theirs_ns) / clock_ratio_numerator * clock_ratio_denominator;
        const std::uint64_t passed_ns = block.read_ns - each.ours_ns;
        missing_ns = std::max(missing_ns, least_ns - std::min(least_ns, passed_ns));
    }
    if (block.not_before_ns == 0) {
        return missing_ns;
    }
    const bool replaces_last =
        marks_.size() > 1 && block.not_before_ns < marks_[marks_.size() - 2].ours_ns + spacing_ns;
    if (replaces_last) {
        marks_.pop_back();
    } else if (marks_.size() == marks_max) {
        marks_.erase(marks_.begin());
    }
    marks_.push_back({block.clock_ns, block.not_before_ns});
    return missing_ns;
}

}  // namespace diskhb::quorumd
