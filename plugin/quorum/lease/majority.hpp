// SPDX-License-Identifier: BSD-3-Clause
// The only definition of "a majority of the volumes". During a volume change, this means a majority
// of the old set and a majority of the new set. Thread-safe.
#pragma once

#include <cstdint>
#include <span>

namespace diskhb::quorumd {

// Maximum number of volumes in one set, and in both sets together during a change.
inline constexpr unsigned volumes_of_set_max = 5;
inline constexpr unsigned volumes_max = 2 * volumes_of_set_max;

// A set of volumes: bit i represents the volume with index i.
using volume_mask = std::uint32_t;
constexpr volume_mask first_volumes(unsigned count) noexcept { return (1U << count) - 1; }
constexpr bool has_volume(volume_mask set, unsigned volume) noexcept {
    return ((set >> volume) & 1U) != 0;
}

class volume_majority {
  public:
    // `other`: the second set during a volume change, 0 if none. REQUIRES: each set has 1, 3 or 5
    // volumes, with indices below volumes_max.
    explicit volume_majority(volume_mask set, volume_mask other = 0) noexcept;

    // All volumes in either set.
    volume_mask volumes() const noexcept { return sets_[0] | sets_[1]; }
    // `by_volume` contains one value per volume. Returns the highest value that a majority of each
    // set has reached. If the values are times or sequence numbers, the result is 0 until a
    // majority of each set has a nonzero value.
    std::uint64_t reached(std::span<const std::uint64_t> by_volume) const noexcept;

  private:
    volume_mask sets_[2];  // the second set is 0 if there is only one set
};

}  // namespace diskhb::quorumd
