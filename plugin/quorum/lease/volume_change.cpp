// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/volume_change.hpp"

namespace diskhb::quorumd {

using format::quorum_block;
using format::quorum_state;
using format::volume_set_phase;

bool volume_change::is_under_way() const noexcept {
    const volume_set_phase phase = agreement_.statement().phase;
    return phase == volume_set_phase::joint || phase == volume_set_phase::leaving || prepared_ != 0;
}

std::vector<unsigned> volume_change::begin(volume_mask new_volumes) {
    std::vector<unsigned> added;
    if (agreement_.statement().phase != volume_set_phase::stable) {
        return added;
    }
    for (unsigned volume = 0; volume < volumes_max; ++volume) {
        if (has_volume(new_volumes, volume) && !has_volume(volumes_in_use(), volume)) {
            added.push_back(volume);
        }
    }
    prepared_ = new_volumes;
    is_to_finish_ = is_to_take_back_ = false;
    agreement_.prepare(new_volumes);
    return added;
}

void volume_change::finish() {
    is_to_finish_ = agreement_.is_joint();
    is_to_take_back_ = false;
}

void volume_change::take_back() {
    if (prepared_ != 0) {
        prepared_ = 0;
        agreement_.prepare(0);
    }
    is_to_take_back_ = agreement_.is_joint();
    is_to_finish_ = false;
}

void volume_change::resume() {
    if (!agreement_.is_joint() && agreement_.statement().phase != volume_set_phase::leaving) {
        return;
    }
    agreement_.resume(context_.now_ns);
    const bool is_leaving = agreement_.statement().phase == volume_set_phase::leaving;
    leaving_.put(is_leaving ? chain_.next_sequence() : 0);
    context_.majority = volume_majority(agreement_.in_force(), agreement_.to_come());
}

void volume_change::show(const volume_was_read& done, const block_chain::reading& own) noexcept {
    if (own.has_lost) {
        leaving_.forget(done.volume);
        leaving_read_[done.volume] = 0;
    }
    leaving_.show(done.volume, own.sequence, context_);
    if (leaving_.counts(done.volume, done.issued_ns)) {
        leaving_read_[done.volume] = 1;
    }
}

void volume_change::advance(bool takes_part, bool has_ballot, volume_mask read_back) {
    at_rest_ = 0;
    waits_for_ = {};
    if (!takes_part) {
        return;
    }
    catch_up();
    if (prepared_ != 0) {
        become_joint(has_ballot);
    } else if (agreement_.is_joint()) {
        if (const auto towards = followed_direction()) {
            is_to_finish_ = *towards == volume_direction::to_new;
            is_to_take_back_ = !is_to_finish_;
        }
        if (is_to_finish_ || is_to_take_back_) {
            begin_leaving();
        }
    } else if (agreement_.statement().phase == volume_set_phase::leaving) {
        finish_leaving(read_back);
    }
}

// Starts the joint phase, in which a majority of the new volumes is required, too. Our blocks must
// have reached that majority first; otherwise our vote would end. We also wait while a ballot of
// ours is in progress, because it relies on the old volumes alone.
void volume_change::become_joint(bool has_ballot) {
    if (!chain_.is_fresh_on(volume_majority(prepared_)) || has_ballot ||
        !agreement_.knows_new_volumes()) {
        return;
    }
    context_.majority = volume_majority(agreement_.in_force(), prepared_);
    prepared_ = 0;
    agreement_.become_joint();
    context_.announce(lease_event::volumes_joint);
}

// Catches up with the volume changes that other nodes made while we could not read or write. For
// example, they may have rolled back our change and started another one.
void volume_change::catch_up() {
    const bool is_leaving = agreement_.statement().phase == volume_set_phase::leaving;
    if (!agreement_.is_joint() && !is_leaving) {
        return;
    }
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        const quorum_block* const block = others_[slot].newest();
        if (slot != context_.options.slot && block != nullptr &&
            agreement_.catch_up(block->volumes)) {
            context_.has_news = true;
        }
    }
    if (is_leaving && agreement_.is_joint()) {
        give_up_leaving();
    }
}

void volume_change::give_up_leaving() {
    is_to_finish_ = is_to_take_back_ = false;
    leaving_.put(0);
    context_.has_news = true;
}

// The direction in which another node has started to leave the joint phase: to the new or to the
// old set. nullopt if no node has started to leave.
std::optional<volume_direction> volume_change::followed_direction() const noexcept {
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        const quorum_block* const block = others_[slot].newest();
        if (slot != context_.options.slot && block != nullptr) {
            if (const auto towards = agreement_.direction_of(block->volumes)) {
                return towards;
            }
        }
    }
    return std::nullopt;
}

// Starts the leaving phase of a volume change. Waits for live nodes that use only the set being
// dropped, because their daemons would have to exit.
void volume_change::begin_leaving() {
    const volume_direction towards =
        is_to_finish_ ? volume_direction::to_new : volume_direction::to_old;
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        const quorum_block* const block = others_[slot].newest();
        const bool may_live = block != nullptr && block->state != quorum_state::stopped &&
                              context_.now_ns < others_[slot].sighted_ns() + others_.take_ns(slot);
        if (slot != context_.options.slot && may_live &&
            !agreement_.may_go(block->volumes, towards)) {
            waits_for_.set(slot);
        }
    }
    if (waits_for_ != slot_set{}) {
        return;
    }
    agreement_.leave(towards);
    leaving_.put(chain_.next_sequence());
    leaving_read_.fill(0);
    context_.announce(lease_event::volumes_leaving);
}

// Completes the volume change once it is safe to drop a set: every other node either uses the
// remaining set, too, or has neither a vote nor a grant, and will read about the change before it
// can get either.
void volume_change::finish_leaving(volume_mask read_back) {
    if (is_opposed()) {
        // Another node is leaving the joint phase in the opposite direction at the same time, so no
        // node has completed the change yet.
        agreement_.give_way();
        give_up_leaving();
        return;
    }
    if (chain_.confirmed_sequence() < leaving_.sequence() ||
        context_.majority.reached(leaving_read_) == 0) {
        return;
    }
    const volume_direction towards = agreement_.leaving_towards();
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        if (slot != context_.options.slot && !is_beyond(slot, towards)) {
            waits_for_.set(slot);
        }
    }
    if (waits_for_ != slot_set{} || !secure_notice(read_back)) {
        return;
    }
    agreement_.arrive(context_.now_ns);
    context_.majority = volume_majority(agreement_.in_force());
    is_to_finish_ = is_to_take_back_ = false;
    leaving_.put(0);
    context_.announce(lease_event::volumes_changed);
}

// Our leaving block may be the only notice of the change that an absent node finds, and any write
// may tear it. Returns whether it is intact on a majority. A volume that will be dropped rests as
// soon as it has the notice; otherwise slow volumes might never be idle at the same time.
bool volume_change::secure_notice(volume_mask read_back) {
    const volume_mask kept = agreement_.leaving_towards() == volume_direction::to_new
                                 ? agreement_.to_come()
                                 : agreement_.in_force();
    auto has_notice = leaving_read_;
    for (unsigned volume = 0; volume < volumes_max; ++volume) {
        if (has_notice[volume] == 0 || has_volume(kept, volume)) {
            continue;
        }
        if (has_volume(read_back, volume)) {
            at_rest_ |= volume_mask{1} << volume;
        } else {
            has_notice[volume] = 0;
        }
    }
    return context_.majority.reached(has_notice) != 0;
}

// Whether the node in `slot` neither has nor can get a vote that is based only on the set being
// dropped.
bool volume_change::is_beyond(slot_index slot, volume_direction towards) const noexcept {
    const neighbour& other = others_[slot];
    const std::uint64_t unchanged_ns = others_.unchanged_ns(slot, leaving_);
    const bool goes_along = other.is_fresh(other.heard()) && !other.may_start_again() &&
                            agreement_.may_go(other.newest()->volumes, towards);
    const bool is_silent = unchanged_ns >= other.sighted_ns() + others_.take_ns(slot);
    return goes_along || (unchanged_ns != 0 && (other.has_left() || is_silent));
}

bool volume_change::is_opposed() const noexcept {
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        const quorum_block* const block = others_[slot].newest();
        if (slot != context_.options.slot && block != nullptr &&
            agreement_.opposes(block->volumes)) {
            return true;
        }
    }
    return false;
}

}  // namespace diskhb::quorumd
