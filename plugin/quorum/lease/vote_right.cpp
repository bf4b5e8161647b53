// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/vote_right.hpp"

namespace diskhb::quorumd {

std::uint64_t vote_right::offered_by(const neighbour& holder,
                                     const membership_id& ring) const noexcept {
    const slot_index own = context_.options.slot;
    const format::quorum_block* const block = holder.newest();
    if (block == nullptr || block->granting != format::grant_state::granted ||
        block->value.ring != ring || !block->value.members.test(own)) {
        return 0;
    }
    // A ballot that has read that we rest learns otherwise from the holder, whose consent it needs.
    if (block->echoes[own].sequence <= rested_sequence_) {
        return 0;
    }
    // `block` renews the grant. It was written after the block of ours that it acknowledges, and
    // after our last read that still returned an older block.
    const std::uint64_t not_before_ns =
        std::min(chain_.made_ns(block->echoes[own]), holder.newest_base_ns());
    return not_before_ns == 0 ? 0
                              : std::min(not_before_ns + context_.times.drop_ns, chain_.end_ns());
}

bool vote_right::take(std::uint64_t epoch, const membership_id& ring,
                      std::uint64_t until_ns) noexcept {
    // An earlier block may tell the others that our vote adds nothing.
    const bool is_ring_confirmed = chain_.confirmed_sequence() >= ring_sequence_;
    const bool is_outdated = is_valid() && epoch < epoch_;
    if (until_ns <= context_.now_ns || !is_ring_confirmed || is_outdated ||
        !promises_.allows(epoch, ring) || epoch < withheld_below_) {
        return false;
    }
    if (!is_valid()) {
        vote_sequence_ = chain_.next_sequence();
    }
    renewed_until_ns_ = until_ns;
    end_ns_ = std::max(end_ns_, until_ns);
    epoch_ = epoch;
    return true;
}

// No grant for another membership can come into force without our consent while our blocks go on,
// so the vote needs no holder. But a block from before the vote may show such a consent.
void vote_right::carry_on(const membership_id& ring) noexcept {
    if (is_valid() && chain_.confirmed_sequence() >= vote_sequence_ &&
        promises_.allows(epoch_, ring)) {
        end_ns_ = chain_.right_end_ns();
    }
}

void vote_right::change_ring() noexcept {
    end();
    epoch_ = 0;
    ring_sequence_ = chain_.next_sequence();
}

void vote_right::withhold_below(std::uint64_t epoch) noexcept {
    withheld_below_ = epoch;
    end();
}

}  // namespace diskhb::quorumd
