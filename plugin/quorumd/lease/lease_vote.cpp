// SPDX-License-Identifier: BSD-3-Clause
// The vote: how long it is valid, and what is reported to Corosync (doc/design/quorum.md, "A
// vote").
#include <algorithm>

#include "plugin/quorumd/lease/lease_safety.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::vote_state;

// Returns the time until which the grant of the node in slot `holder` allows us to vote in our
// membership; 0 if the grant does not allow it.
std::uint64_t lease_safety::vote_end_under(slot_index holder) const noexcept {
    if (holder == options_.slot) {
        return granting_ == grant_state::granted && value_.ring == ring_ ? chain_end_ns() : 0;
    }
    const quorum_block* const block = neighbours_[holder].newest();
    if (block == nullptr || block->granting != grant_state::granted || block->value.ring != ring_ ||
        !block->value.members.test(options_.slot)) {
        return 0;
    }
    // `block` renews the grant. It was written after the block of ours that it acknowledges, and
    // after our last read that still returned an older block.
    const format::quorum_echo& echo = block->echoes[options_.slot];
    const own_blocks::record* const answered =
        echo.incarnation == options_.incarnation ? own_.find(echo.sequence) : nullptr;
    const std::uint64_t base_ns = neighbours_[holder].newest_base_ns();
    if (answered == nullptr || base_ns == 0 || chain_ns_ == 0) {
        return 0;
    }
    return std::min({answered->made_ns, base_ns, chain_ns_}) + times_.drop_ns;
}

void lease_safety::extend_vote() {
    if (!ring_.known() || !takes_part_ || !agreement_.may_vote()) {
        return;
    }
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const std::uint64_t end_ns = vote_end_under(slot);
        if (end_ns <= std::max(vote_end_ns_, now_ns_)) {
            continue;
        }
        const bool is_ours = slot == options_.slot;
        const std::uint64_t epoch =
            is_ours ? value_.epoch : neighbours_[slot].newest()->value.epoch;
        const bool is_promised_away = epoch < joined_.number && joined_ring_ != ring_;
        if (is_promised_away || epoch < refused_below_ || epoch < withheld_below_) {
            continue;
        }
        if (epoch > joined_.number) {
            if (granting_ != grant_state::none) {
                end_grant(grant_state::none, lease_event::ballot_lost);
            }
            promise({epoch, neighbours_[slot].newest()->incarnation}, ring_);
        }
        vote_end_ns_ = end_ns;
        vote_epoch_ = epoch;
    }
}

void lease_safety::withdraw_vote(std::uint64_t below_epoch) {
    withheld_below_ = below_epoch;
    vote_end_ns_ = 0;
}

void lease_safety::order_vote(bool waits) {
    const bool may_vote = takes_part_ && ring_.known();
    vote_state wanted = vote_state::no;
    if (may_vote && now_ns_ < vote_end_ns_) {
        wanted = vote_state::yes;
        silent_until_ns_ = 0;
    } else if (may_vote && now_ns_ < silent_until_ns_) {
        wanted = vote_state::undecided;
    } else if (may_vote && waits && agreement_.may_wait() && now_ns_ < answer_by_ns_) {
        wanted = vote_state::undecided;
    } else if (may_vote && answer_by_ns_ != 0 && now_ns_ >= answer_by_ns_) {
        add_event(lease_event::said_no_in_time);
    }
    if (wanted != vote_state::undecided) {
        // Our vote ends Corosync's sync phase, so there is no deadline any more.
        answer_by_ns_ = 0;
    }
    if (wanted == vote_state::yes) {
        agreement_.note_vote();
        standing_end_ns_ = std::max(standing_end_ns_, vote_end_ns_ + times_.poll_ns);
    }
    if (wanted != vote_.vote || ring_ != vote_.ring) {
        if (wanted == vote_state::yes) {
            add_event(lease_event::vote_cast);
        } else if (vote_.vote == vote_state::yes) {
            add_event(lease_event::vote_withdrawn);
        }
        if (wanted == vote_state::yes) {
            yes_since_ns_ = 0;
        } else if (yes_since_ns_ == 0) {
            // A poll with a "yes" may still be in progress.
            yes_since_ns_ = now_ns_ + times_.margin_ns;
        }
        ++vote_.generation;
        vote_.ring = ring_;
        vote_.vote = wanted;
        has_news_ = true;
    }
    vote_.valid_until_ns = wanted == vote_state::yes ? vote_end_ns_ : 0;
}

bool lease_safety::may_have_vote_outside(const membership_id& ring) const noexcept {
    return now_ns_ < standing_end_ns_ && (standing_ring_ != ring || !ring.known());
}

}  // namespace diskhb::quorumd
