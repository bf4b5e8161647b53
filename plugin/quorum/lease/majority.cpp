// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/majority.hpp"

#include <algorithm>
#include <bit>

#include "base/assert.hpp"

namespace diskhb::quorumd {

namespace {

std::uint64_t reached_in(volume_mask set, std::span<const std::uint64_t> by_volume) noexcept {
    const auto reached_by = [&](std::uint64_t value) {
        int count = 0;
        for (unsigned volume = 0; volume < by_volume.size(); ++volume) {
            count += has_volume(set, volume) && by_volume[volume] >= value ? 1 : 0;
        }
        return count;
    };
    std::uint64_t highest = 0;
    for (unsigned volume = 0; volume < by_volume.size(); ++volume) {
        const std::uint64_t value = by_volume[volume];
        if (has_volume(set, volume) && 2 * reached_by(value) > std::popcount(set)) {
            highest = std::max(highest, value);
        }
    }
    return highest;
}

}  // namespace

volume_majority::volume_majority(volume_mask set, volume_mask other) noexcept : sets_{set, other} {
    for (const volume_mask each : sets_) {
        DISKHB_ASSERT(each < (1U << volumes_max));
        DISKHB_ASSERT(std::popcount(each) <= static_cast<int>(volumes_of_set_max));
        DISKHB_ASSERT(each == 0 || std::popcount(each) % 2 == 1);
    }
    DISKHB_ASSERT(set != 0);
}

std::uint64_t volume_majority::reached(std::span<const std::uint64_t> by_volume) const noexcept {
    const std::uint64_t reached = reached_in(sets_[0], by_volume);
    return sets_[1] == 0 ? reached : std::min(reached, reached_in(sets_[1], by_volume));
}

}  // namespace diskhb::quorumd
