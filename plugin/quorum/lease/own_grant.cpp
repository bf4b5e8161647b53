// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/own_grant.hpp"

#include <algorithm>

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_block;

bool own_grant::is_acceptance_confirmed() const noexcept {
    return state_ == grant_state::accepted && chain_.confirmed_sequence() >= acceptance_sequence_;
}

void own_grant::claim(const format::grant& value, bool takes_over) {
    exempting_epoch_ = takes_over ? vote_.epoch() : 0;
    state_ = grant_state::claimed;
    value_ = value;
    renewal_ = 0;
    successor_ = {};
    fence_.put(chain_.next_sequence());
    context_.announce(lease_event::ballot_started);
}

// A node is out if it neither has nor can get a vote in another membership under an epoch lower
// than that of our ballot.
void own_grant::try_to_accept() {
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        const bool is_out = slot == context_.options.slot || has_joined(slot) || is_gone(slot) ||
                            is_silent(slot) || needs_no_leave_of(slot);
        if (!is_out) {
            return;
        }
    }
    accept(value_);
}

void own_grant::accept(const format::grant& value) noexcept {
    state_ = grant_state::accepted;
    value_ = value;
    accepted_ = value.epoch;
    acceptance_sequence_ = chain_.next_sequence();
    context_.has_news = true;
}

void own_grant::put_in_force(std::uint64_t since_ns, lease_event how) {
    state_ = grant_state::granted;
    granted_at_ns_ = since_ns;
    context_.announce(how);
}

void own_grant::end(grant_state left, lease_event why) {
    state_ = left;
    if (left == grant_state::none) {
        value_ = {};
        granted_at_ns_ = 0;
    }
    successor_ = {};
    endings_ = {endings_.count + 1, context_.now_ns, left};
    context_.announce(why);
}

void own_grant::publish(quorum_block& block) noexcept {
    renewal_ += is_in_force() ? 1 : 0;
    block.accepted = accepted_;
    block.granting = state_;
    block.value = value_;
    block.renewal = renewal_;
    block.successor = successor_;
    block.granted_at_ns = granted_at_ns_;
}

bool own_grant::has_joined(slot_index slot) const noexcept {
    const quorum_block* const block = others_[slot].newest();
    const format::ballot ours{value_.epoch, context_.options.incarnation};
    return block != nullptr && block->joined == ours &&
           !others_[slot].may_start_again();  // promises do not survive a restart
}

bool own_grant::is_gone(slot_index slot) const noexcept {
    // Other nodes may still vote under a later grant of the node, although they have joined us.
    const quorum_block* const block = others_[slot].newest();
    const bool has_no_vote =
        others_[slot].has_left() || others_[slot].is_resting(context_.majority);
    return has_no_vote && others_.unchanged_ns(slot, fence_) != 0 &&
           (block == nullptr || block->accepted < value_.epoch);
}

// Silence counts only while our own blocks are being confirmed: a node whose clock was stopped must
// be able to see, as soon as it resumes, that our blocks have advanced.
bool own_grant::is_silent(slot_index slot) const noexcept {
    const std::uint64_t unchanged_ns = others_.unchanged_ns(slot, fence_);
    const std::uint64_t since_ns = std::max(others_[slot].sighted_ns(), chain_.since_ns());
    return unchanged_ns != 0 && chain_.since_ns() != 0 &&
           unchanged_ns >= since_ns + others_.take_ns(slot);
}

// Whether our ballot can proceed without the consent of the node in `slot`. This is possible when
// we take over as holder for the same membership. While our vote lasts under the last grant that we
// joined, no grant for another membership can have come into force, because it would have needed
// our consent. A new grant for the same membership therefore needs no consent. We still wait for
// live nodes, except for those that have just restarted and may be unable to join.
bool own_grant::needs_no_leave_of(slot_index slot) const noexcept {
    if (exempting_epoch_ == 0 || vote_.epoch() != exempting_epoch_ || !vote_.is_valid()) {
        return false;
    }
    const neighbour& other = others_[slot];
    const bool is_starting =
        other.newest() != nullptr && other.newest()->state == format::quorum_state::starting;
    return is_starting || context_.now_ns >= other.sighted_ns() + context_.times.drop_ns / 2;
}

}  // namespace diskhb::quorumd
