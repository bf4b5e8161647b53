// SPDX-License-Identifier: BSD-3-Clause
// Ballots and promises: how a grant comes into force once no vote in another membership can still
// count (doc/design/quorum.md, "A ballot").
#include <algorithm>

#include "plugin/quorumd/lease/lease_safety.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::vote_state;

// Ends our grant or ballot when our blocks no longer reach a majority of the volumes in time. A
// grant or ballot that has ended must not be resumed, because another node may have started a
// ballot on the assumption that it has ended.
void lease_safety::lapse() {
    if (granting_ == grant_state::none || granting_ == grant_state::revoked || is_ready() ||
        is_going_on()) {
        return;
    }
    end_grant(grant_state::none, granting_ == grant_state::granted ? lease_event::grant_lost
                                                                   : lease_event::ballot_lost);
}

// Ends our vote and grant if a block shows a later grant for another membership, even if that grant
// has ended since. Such a grant comes into force only when all our votes have expired by its
// holder's clock. If our vote is still valid by our own clock, our clock is wrong.
void lease_safety::yield_to_later_grants(std::span<const sighting> table) {
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (slot == options_.slot) {
            continue;
        }
        if (const quorum_block* const block = neighbours_[slot].newest()) {
            yield_to(*block);
        }
        // Also check the block that was just read: newest() ignores a new incarnation until its
        // sequence advances, but that incarnation may have started while our clock was stopped.
        if (table[slot].what == sighting::kind::intact) {
            yield_to(*table[slot].block);
        }
    }
}

void lease_safety::yield_to(const quorum_block& block) {
    if (block.value.ring == ring_ ||
        (block.granting != grant_state::accepted && block.granting != grant_state::granted &&
         block.granting != grant_state::revoked)) {
        return;
    }
    const std::uint64_t epoch = block.value.epoch;
    const bool ends_vote = now_ns_ < vote_end_ns_ && vote_epoch_ < epoch;
    const bool ends_grant =
        granting_ != grant_state::none && granting_ != grant_state::revoked && value_.epoch < epoch;
    if (ends_vote || (ends_grant && granting_ == grant_state::granted)) {
        ++counters_.grants_overruled;
        add_event(lease_event::grant_overruled);
        vote_end_ns_ = 0;
    }
    if (ends_grant) {
        end_grant(grant_state::none, granting_ == grant_state::granted ? lease_event::grant_lost
                                                                       : lease_event::ballot_lost);
    }
    refused_below_ = std::max(refused_below_, epoch);
    if (epoch > joined_.number) {
        // Publishing this promise tells the holder in our membership that we cannot vote under its
        // grant.
        promise({epoch, block.incarnation}, block.value.ring);
    }
}

std::uint64_t lease_safety::last_number() const noexcept {
    return std::max({highest_number_, joined_.number, accepted_});
}

bool lease_safety::may_ballot() const noexcept {
    // The highest ballot number seen may come from a faulty block, and may be so high that no
    // higher one is left for our ballot.
    const bool has_number = last_number() < format::ballot_number_max - format::slots_max;
    return takes_part_ && state_ == quorum_state::running && ring_.known() && is_ready() &&
           has_number && agreement_.may_vote();
}

void lease_safety::start_ballot() {
    if (!may_ballot()) {
        return;
    }
    const bool votes_as_promised = vote_.vote == vote_state::yes && now_ns_ < vote_end_ns_ &&
                                   joined_.number == vote_epoch_ && joined_ring_ == ring_;
    exempting_epoch_ = votes_as_promised ? vote_epoch_ : 0;
    const std::uint64_t number = format::next_ballot(last_number(), options_.slot);
    highest_number_ = number;
    promise({number, options_.incarnation}, ring_);
    granting_ = grant_state::claimed;
    value_ = {number, ring_, ring_members_};
    renewal_ = 0;
    successor_ = {};
    ballot_sequence_ = block_.sequence + 1;
    ballot_known_ns_.fill(0);
    has_news_ = true;
    add_event(lease_event::ballot_started);
}

// A later ballot for another membership does not cancel an earlier promise: the node that received
// the promise may already hold a grant because of it.
void lease_safety::promise(const format::ballot& ballot, const membership_id& ring) {
    if (joined_ring_ != ring) {
        refused_below_ = std::max(refused_below_, joined_.number);
    }
    joined_ = ballot;
    joined_ring_ = ring;
}

void lease_safety::end_grant(grant_state left, lease_event why) {
    former_.reset();
    silent_until_ns_ = 0;
    granting_ = left;
    if (left == grant_state::none) {
        value_ = {};
        granted_at_ns_ = 0;
    }
    successor_ = {};
    ++endings_;
    ended_ns_ = now_ns_;
    ended_as_ = left;
    has_news_ = true;
    add_event(why);
}

void lease_safety::abandon(lease_event why) {
    if (granting_ != grant_state::none) {
        end_grant(grant_state::none, why);
    }
}

void lease_safety::revoke(const membership_id& successor) {
    if (granting_ == grant_state::granted) {
        end_grant(grant_state::revoked, lease_event::grant_revoked);
        successor_ = successor;
    }
}

void lease_safety::name_successor(const membership_id& successor) {
    if (granting_ == grant_state::revoked) {
        successor_ = successor;
        has_news_ = true;
    }
}

void lease_safety::advance_ballot() {
    if (granting_ == grant_state::claimed) {
        for (slot_index slot = 0; slot < options_.slots; ++slot) {
            if (slot != options_.slot && !is_out(slot)) {
                return;
            }
        }
        granting_ = grant_state::accepted;
        accepted_ = value_.epoch;
        acceptance_sequence_ = block_.sequence + 1;
        has_news_ = true;
    } else if (granting_ == grant_state::accepted &&
               own_.confirmed_sequence() >= acceptance_sequence_ &&
               (!is_going_on() || value_.ring == ring_)) {
        granting_ = grant_state::granted;
        granted_at_ns_ = is_going_on() ? former_->granted_at_ns : now_ns_;
        has_news_ = true;
        add_event(is_going_on() ? lease_event::grant_continued : lease_event::grant_obtained);
        former_.reset();
    }
}

// Whether the node in `slot` neither has nor can get a vote in another membership under an epoch
// lower than that of our ballot.
bool lease_safety::is_out(slot_index slot) const noexcept {
    return has_joined(slot) || is_gone(slot) || is_silent(slot) || needs_no_leave_of(slot);
}

bool lease_safety::has_joined(slot_index slot) const noexcept {
    const quorum_block* const block = neighbours_[slot].newest();
    return block != nullptr && block->joined == joined_ &&
           !neighbours_[slot].may_start_again();  // promises do not survive a restart
}

bool lease_safety::is_gone(slot_index slot) const noexcept {
    // Other nodes may still vote under a later grant of the node, although they have joined us.
    const quorum_block* const block = neighbours_[slot].newest();
    return neighbours_[slot].has_left() && unchanged_since_ballot_ns(slot) != 0 &&
           (block == nullptr || block->accepted < value_.epoch);
}

// Silence counts only while our own blocks are being confirmed: a node whose clock was stopped must
// be able to see, as soon as it resumes, that our blocks have advanced.
bool lease_safety::is_silent(slot_index slot) const noexcept {
    const std::uint64_t unchanged_ns = unchanged_since_ballot_ns(slot);
    const std::uint64_t since_ns = std::max(neighbours_[slot].sighted_ns(), chain_since_ns_);
    return unchanged_ns != 0 && chain_since_ns_ != 0 && unchanged_ns >= since_ns + take_ns(slot);
}

// Whether our ballot can proceed without the consent of the node in `slot`. This is possible when
// we take over as holder for the same membership. While our vote is being renewed under the last
// grant that we joined, no grant for another membership can have come into force, because it would
// have needed our consent. A new grant for the same membership therefore needs no consent. We still
// wait for live nodes, except for those that have just restarted and may be unable to join.
bool lease_safety::needs_no_leave_of(slot_index slot) const noexcept {
    if (exempting_epoch_ == 0 || vote_epoch_ != exempting_epoch_ || now_ns_ >= vote_end_ns_) {
        return false;
    }
    const neighbour& other = neighbours_[slot];
    const bool is_starting =
        other.newest() != nullptr && other.newest()->state == quorum_state::starting;
    return is_starting || now_ns_ >= other.sighted_ns() + times_.drop_ns / 2;
}

// Returns the latest time at which a majority of the volumes still had nothing new in `slot`; 0 if
// this is not yet known for a majority. Only counts reads that were issued at or after the volume's
// time in `known_ns`. If that time is 0, no read of the volume counts.
std::uint64_t lease_safety::unchanged_since_ns(
    slot_index slot, const std::array<std::uint64_t, volumes_max>& known_ns) const noexcept {
    std::array<std::uint64_t, volumes_max> by_volume{};
    for (unsigned index = 0; index < volumes_max; ++index) {
        const std::uint64_t unchanged_ns = neighbours_[slot].unchanged_ns(index);
        by_volume[index] =
            known_ns[index] != 0 && unchanged_ns >= known_ns[index] ? unchanged_ns : 0;
    }
    return majority_.reached(by_volume);
}

// A node publishes in its block how long its vote may linger. If that time is longer than ours, we
// use the longer time.
std::uint64_t lease_safety::take_ns(slot_index slot) const noexcept {
    const quorum_block* const block = neighbours_[slot].newest();
    if (block == nullptr) {
        return times_.take_ns;
    }
    const milliseconds theirs = take_min(milliseconds(block->linger_ms), options_.times.margin);
    return std::max(times_.take_ns, static_cast<std::uint64_t>(theirs.count()) * 1'000'000);
}

bool lease_safety::may_join(slot_index slot) const noexcept {
    const quorum_block* const block = neighbours_[slot].newest();
    const bool is_open = block != nullptr && (block->granting == grant_state::claimed ||
                                              block->granting == grant_state::accepted ||
                                              block->granting == grant_state::granted);
    if (slot == options_.slot || !is_open || block->value.epoch <= joined_.number) {
        return false;
    }
    if (block->value.epoch < accepted_) {
        return false;  // other nodes may still vote under that grant of our previous incarnation
    }
    if (granting_ == grant_state::granted) {
        // Another node in our membership may take over as holder. A ballot for another membership
        // must wait until we release our grant.
        return block->value.ring == value_.ring;
    }
    return !may_have_vote_outside(block->value.ring);
}

// Joining a ballot is a promise not to vote, hold a grant or run a ballot under a lower epoch,
// except to vote in the same membership. Our next block publishes the promise.
void lease_safety::join(slot_index slot) {
    if (!may_join(slot)) {
        return;
    }
    abandon(lease_event::grant_revoked);
    const quorum_block& block = *neighbours_[slot].newest();
    promise({block.value.epoch, block.incarnation}, block.value.ring);
    has_news_ = true;
}

}  // namespace diskhb::quorumd
