// SPDX-License-Identifier: BSD-3-Clause
// Switches from one set of volumes to another while the cluster is running (doc/design/quorum.md,
// "Changing the volumes"). In the joint phase, majorities of both sets are required; in the leaving
// phase, no node may start with the set being dropped; after that, only the other set counts. Each
// phase may last for any length of time.
#include <algorithm>

#include "plugin/quorumd/lease/lease_safety.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::volume_set;
using format::volume_set_phase;

std::vector<unsigned> lease_safety::begin_change(volume_mask new_volumes) {
    std::vector<unsigned> added;
    if (agreement_.statement().phase != volume_set_phase::stable) {
        return added;
    }
    for (unsigned volume = 0; volume < volumes_max; ++volume) {
        if (has_volume(new_volumes, volume) && !has_volume(volumes_in_use(), volume)) {
            added.push_back(volume);
            own_.forget_volume(volume);
            ballot_known_ns_[volume] = 0;
            for (neighbour& each : neighbours_) {
                each.forget_volume(volume);
            }
        }
    }
    prepared_ = new_volumes;
    is_to_finish_ = is_to_take_back_ = false;
    agreement_.prepare(new_volumes);
    return added;
}

void lease_safety::finish_change() {
    is_to_finish_ = agreement_.is_joint();
    is_to_take_back_ = false;
}

void lease_safety::take_back_change() {
    if (prepared_ != 0) {
        prepared_ = 0;
        agreement_.prepare(0);
    }
    is_to_take_back_ = agreement_.is_joint();
    is_to_finish_ = false;
}

void lease_safety::advance_change() {
    change_waits_for_ = {};
    if (!takes_part_) {
        return;
    }
    catch_up();
    if (prepared_ != 0) {
        become_joint();
    } else if (agreement_.is_joint()) {
        if (const auto towards = followed_direction()) {
            is_to_finish_ = *towards == volume_direction::to_new;
            is_to_take_back_ = !is_to_finish_;
        }
        if (is_to_finish_ || is_to_take_back_) {
            begin_leaving();
        }
    } else if (agreement_.statement().phase == volume_set_phase::leaving) {
        finish_leaving();
    }
}

// Starts the joint phase, in which a majority of the new volumes is required, too. Our blocks must
// have reached that majority first; otherwise our vote would end. We also wait while a ballot of
// ours is in progress, because it relies on the old volumes alone.
void lease_safety::become_joint() {
    const volume_majority of_new(prepared_);
    const own_blocks::record* const block = own_.find(own_.confirmed_by(of_new));
    const bool is_fresh = block != nullptr && now_ns_ < block->made_ns + times_.drop_ns / 2;
    const bool has_ballot = granting_ == grant_state::claimed || granting_ == grant_state::accepted;
    if (!is_fresh || has_ballot || !agreement_.knows_new_volumes()) {
        return;
    }
    majority_ = volume_majority(agreement_.in_force(), prepared_);
    prepared_ = 0;
    agreement_.become_joint();
    has_news_ = true;
    add_event(lease_event::volumes_joint);
}

// Catches up with the volume changes that other nodes made while we could not read or write. For
// example, they may have rolled back our change and started another one.
void lease_safety::catch_up() {
    const bool is_leaving = agreement_.statement().phase == volume_set_phase::leaving;
    if (!agreement_.is_joint() && !is_leaving) {
        return;
    }
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const quorum_block* const block = neighbours_[slot].newest();
        if (slot != options_.slot && block != nullptr && agreement_.catch_up(block->volumes)) {
            has_news_ = true;
        }
    }
    if (is_leaving && agreement_.is_joint()) {
        give_up_leaving();
    }
}

void lease_safety::give_up_leaving() {
    is_to_finish_ = is_to_take_back_ = false;
    leaving_sequence_ = 0;
    has_news_ = true;
}

// The direction in which another node has started to leave the joint phase: to the new or to the
// old set. nullopt if no node has started to leave.
std::optional<volume_direction> lease_safety::followed_direction() const noexcept {
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const quorum_block* const block = neighbours_[slot].newest();
        if (slot != options_.slot && block != nullptr) {
            if (const auto towards = agreement_.direction_of(block->volumes)) {
                return towards;
            }
        }
    }
    return std::nullopt;
}

// Starts the leaving phase of a volume change. Waits for live nodes that use only the set being
// dropped, because their daemons would have to exit.
void lease_safety::begin_leaving() {
    const volume_direction towards =
        is_to_finish_ ? volume_direction::to_new : volume_direction::to_old;
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const quorum_block* const block = neighbours_[slot].newest();
        const bool may_live = block != nullptr && block->state != quorum_state::stopped &&
                              now_ns_ < neighbours_[slot].sighted_ns() + take_ns(slot);
        if (slot != options_.slot && may_live && !agreement_.may_go(block->volumes, towards)) {
            change_waits_for_.set(slot);
        }
    }
    if (change_waits_for_ != slot_set{}) {
        return;
    }
    agreement_.leave(towards);
    leaving_sequence_ = block_.sequence + 1;
    leaving_known_ns_.fill(0);
    leaving_read_.fill(0);
    has_news_ = true;
    add_event(lease_event::volumes_leaving);
}

// Completes the volume change once it is safe to drop a set: every other node either uses the
// remaining set, too, or has neither a vote nor a grant, and will read about the change before it
// can get either.
void lease_safety::finish_leaving() {
    if (is_opposed()) {
        // Another node is leaving the joint phase in the opposite direction at the same time, so no
        // node has completed the change yet.
        agreement_.give_way();
        give_up_leaving();
        return;
    }
    if (own_.confirmed_sequence() < leaving_sequence_ || majority_.reached(leaving_read_) == 0) {
        return;
    }
    const volume_direction towards = agreement_.leaving_towards();
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (slot != options_.slot && !is_beyond(slot, towards)) {
            change_waits_for_.set(slot);
        }
    }
    if (change_waits_for_ != slot_set{}) {
        return;
    }
    agreement_.arrive(now_ns_);
    majority_ = volume_majority(agreement_.in_force());
    is_to_finish_ = is_to_take_back_ = false;
    leaving_sequence_ = 0;
    has_news_ = true;
    add_event(lease_event::volumes_changed);
}

// Whether the node in `slot` neither has nor can get a vote that is based only on the set being
// dropped.
bool lease_safety::is_beyond(slot_index slot, volume_direction towards) const noexcept {
    const neighbour& other = neighbours_[slot];
    const std::uint64_t unchanged_ns = unchanged_since_ns(slot, leaving_known_ns_);
    const bool goes_along = other.newest() != nullptr && !other.may_start_again() &&
                            agreement_.may_go(other.newest()->volumes, towards);
    const bool is_silent = unchanged_ns >= other.sighted_ns() + take_ns(slot);
    return goes_along || (unchanged_ns != 0 && (other.has_left() || is_silent));
}

bool lease_safety::is_opposed() const noexcept {
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const quorum_block* const block = neighbours_[slot].newest();
        if (slot != options_.slot && block != nullptr && agreement_.opposes(block->volumes)) {
            return true;
        }
    }
    return false;
}

}  // namespace diskhb::quorumd
