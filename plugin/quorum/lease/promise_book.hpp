// SPDX-License-Identifier: BSD-3-Clause
// Rule: a node that has joined a ballot does not vote under a lower epoch, except in the membership
// of that ballot (doc/design/quorum.md, "A ballot"). No I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "plugin/quorum/lease/partition.hpp"

namespace diskhb::quorumd {

class promise_book {
  public:
    const format::ballot& joined() const noexcept { return joined_; }
    const membership_id& joined_ring() const noexcept { return joined_ring_; }
    std::uint64_t refused_below() const noexcept { return refused_below_; }
    // Whether we may vote in `ring` under this epoch.
    bool allows(std::uint64_t epoch, const membership_id& ring) const noexcept {
        const bool is_promised_away = epoch < joined_.number && joined_ring_ != ring;
        return !is_promised_away && epoch >= refused_below_;
    }

    // A later ballot for another membership does not cancel an earlier promise: the node that
    // received the promise may already hold a grant because of it.
    void join(const format::ballot& ballot, const membership_id& ring) noexcept {
        if (joined_ring_ != ring) {
            refuse_below(joined_.number);
        }
        joined_ = ballot;
        joined_ring_ = ring;
    }
    void refuse_below(std::uint64_t epoch) noexcept {
        refused_below_ = std::max(refused_below_, epoch);
    }

  private:
    format::ballot joined_;
    membership_id joined_ring_;
    std::uint64_t refused_below_ = 0;
};

}  // namespace diskhb::quorumd
