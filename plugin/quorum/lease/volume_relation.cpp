// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/volume_relation.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace diskhb::quorumd {

using format::uuid;
using format::volume_set;
using format::volume_set_phase;

namespace {

// 64-bit FNV-1a (Fowler, Noll, Vo). Sufficient because uuids are random, not chosen by an attacker.
class digester {
  public:
    void add(std::uint8_t byte) noexcept { value_ = (value_ ^ byte) * 0x100000001b3ULL; }
    std::uint64_t value() const noexcept { return value_ == 0 ? 1 : value_; }

  private:
    std::uint64_t value_ = 0xcbf29ce484222325ULL;
};

// Digests of the volume sets in which the block's writer needs a majority to vote; the second is 0
// if there is only one.
std::array<std::uint64_t, 2> sets_of(const volume_set& content) noexcept {
    const bool is_joint =
        content.phase == volume_set_phase::joint || content.phase == volume_set_phase::leaving;
    return {content.digest, is_joint ? content.other : 0};
}

bool share_a_set(const volume_set& one, const volume_set& other) noexcept {
    const auto sets = sets_of(one);
    return std::any_of(sets.begin(), sets.end(), [&other](std::uint64_t digest) {
        return digest != 0 && needs(other, digest);
    });
}

}  // namespace

std::uint32_t mode_number(mode how) noexcept { return how == mode::tie_breaker ? 2 : 1; }

bool needs(const volume_set& content, std::uint64_t digest) noexcept {
    const auto sets = sets_of(content);
    return std::ranges::contains(sets, digest);
}

bool has_replaced(const volume_set& later, const volume_set& earlier) noexcept {
    // If `later` is in the joint phase, the cluster may be changing back to a set in `earlier`.
    const bool may_come_back =
        later.phase == volume_set_phase::joint && needs(earlier, later.other);
    return later.generation > earlier.generation && !needs(earlier, later.digest) && !may_come_back;
}

std::uint64_t volume_digest(mode how, std::span<const uuid> uuids) {
    std::vector<uuid> sorted(uuids.begin(), uuids.end());
    std::sort(sorted.begin(), sorted.end());
    digester sum;
    sum.add(static_cast<std::uint8_t>(mode_number(how)));
    sum.add(static_cast<std::uint8_t>(sorted.size()));
    for (const uuid& each : sorted) {
        for (const std::uint8_t byte : each) {
            sum.add(byte);
        }
    }
    return sum.value();
}

bool is_stated(const volume_set& volumes) noexcept {
    return volumes.phase != volume_set_phase::not_stated && volumes.count != 0 &&
           volumes.count <= volumes.uuids.size() && volumes.digest != 0 &&
           volumes.generation <= volume_generation_max;
}

volume_relation relation_of(const volume_set& ours, const volume_set& theirs) noexcept {
    if (!is_stated(ours) || !is_stated(theirs)) {
        return volume_relation::unstated;
    }
    if (has_replaced(theirs, ours)) {
        return volume_relation::changed;
    }
    if (share_a_set(ours, theirs)) {
        return volume_relation::same;
    }
    // Their set is outdated only if our set directly replaced it. Nodes that still use it read this
    // in our blocks, and exit.
    return has_replaced(ours, theirs) && theirs.digest == ours.other ? volume_relation::outdated
                                                                     : volume_relation::other;
}

}  // namespace diskhb::quorumd
