// SPDX-License-Identifier: BSD-3-Clause
// Rule: a vote begins under a grant whose holder acknowledges our blocks, and lasts while our own
// blocks are confirmed without a gap (doc/design/quorum.md, "A vote"). No I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "plugin/quorum/lease/block_chain.hpp"
#include "plugin/quorum/lease/partition.hpp"

namespace diskhb::quorumd {

// Rule: a node that has joined a ballot does not vote under a lower epoch, except in the membership
// of that ballot (doc/design/quorum.md, "A ballot"). No I/O; not thread-safe.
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

class vote_right {
  public:
    vote_right(const lease_context& context, const block_chain& chain, const promise_book& promises)
        : context_(context), chain_(chain), promises_(promises) {}

    bool is_valid() const noexcept { return context_.now_ns < end_ns_; }
    std::uint64_t end_ns() const noexcept { return end_ns_; }
    std::uint64_t epoch() const noexcept { return epoch_; }
    // Whether a holder has renewed the vote within `drop`.
    bool is_renewed() const noexcept { return is_valid() && context_.now_ns < renewed_until_ns_; }
    // Until when the grant in the newest block of `holder` lets us vote in `ring`; 0 if it does
    // not.
    std::uint64_t offered_by(const neighbour& holder, const membership_id& ring) const noexcept;

    // Takes a vote that a grant offers until `until_ns`, unless a promise forbids it. Returns
    // whether we now vote under `epoch`.
    bool take(std::uint64_t epoch, const membership_id& ring, std::uint64_t until_ns) noexcept;
    // Extends a vote that has not ended to the end of our chain of blocks.
    void carry_on(const membership_id& ring) noexcept;
    // Call when our chain of blocks may have become shorter.
    void follow_chain() noexcept { end_ns_ = std::min(end_ns_, chain_.right_end_ns()); }
    void end() noexcept { end_ns_ = 0; }
    // Call when we have made a block that says that we rest.
    void rest() noexcept { rested_sequence_ = chain_.last_sequence(); }
    // Call when we speak for another membership.
    void change_ring() noexcept;
    // Ends our vote. Until resume(), we do not vote under an epoch below `epoch`. This is not a
    // promise: no block shows it, so no holder would know that it has to outbid that epoch.
    void withhold_below(std::uint64_t epoch) noexcept;
    void resume() noexcept { withheld_below_ = 0; }

  private:
    const lease_context& context_;
    const block_chain& chain_;
    const promise_book& promises_;
    std::uint64_t end_ns_ = 0;
    std::uint64_t renewed_until_ns_ = 0;
    std::uint64_t epoch_ = 0;
    std::uint64_t withheld_below_ = 0;
    std::uint64_t rested_sequence_ = 0;
    std::uint64_t ring_sequence_ = 0;  // our first block in the present membership
    std::uint64_t vote_sequence_ = 0;  // our first block since the present vote began
};

}  // namespace diskhb::quorumd
