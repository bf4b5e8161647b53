// SPDX-License-Identifier: BSD-3-Clause
// Continues the grant of our previous incarnation if that incarnation exited without a farewell
// block (doc/design/quorum.md, "After a crash"). This is safe if no other node has written since,
// because then no other ballot has started.
#include "plugin/quorumd/lease/lease_safety.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::volume_set_phase;

// Whether the node in `slot` is active. After a crash of this daemon, an active node can take over
// as holder. We therefore store no grant while another node is active: if our next incarnation
// continued the grant, it would only delay the takeover.
bool lease_safety::is_at_work(slot_index slot) const noexcept {
    const neighbour& other = neighbours_[slot];
    const bool was_seen_to_write = other.newest_base_ns() != 0;
    return slot != options_.slot && was_seen_to_write && !other.has_left() &&
           now_ns_ < other.sighted_ns() + take_ns(slot);
}

std::optional<kept_grant> lease_safety::kept() const {
    if (former_ && !takes_part_) {
        // We have not written a block yet, so the stored grant is still valid.
        return former_;
    }
    const format::volume_set& volumes = agreement_.statement();
    const bool is_last = joined_.number == value_.epoch && highest_number_ <= value_.epoch &&
                         refused_below_ <= value_.epoch;
    const bool is_changing = volumes.phase == volume_set_phase::joint ||
                             volumes.phase == volume_set_phase::leaving || prepared_ != 0;
    if (!takes_part_ || granting_ != grant_state::granted || !is_last || is_changing) {
        return std::nullopt;
    }
    kept_grant kept{options_.incarnation, block_.sequence, joined_, refused_below_, value_,
                    granted_at_ns_,       volumes,         {}};
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (is_at_work(slot)) {
            return std::nullopt;
        }
        kept.heard[slot] = neighbours_[slot].heard();
    }
    return kept;
}

bool lease_safety::may_go_on() const noexcept {
    return former_ && agreement_.may_write() && agreement_.statement() == former_->volumes &&
           majority_.reached(former_shown_) != 0;
}

// Other nodes may still vote under a grant of our previous incarnation. The block with its
// acceptance was on a majority of the volumes, so we have read its number unless our slot is torn.
void lease_safety::recall_acceptance() {
    const neighbour& own = neighbours_[options_.slot];
    std::array<std::uint64_t, volumes_max> is_readable{};
    for (unsigned volume = 0; volume < volumes_max; ++volume) {
        is_readable[volume] =
            own.was_shown(volume) && own.shown(volume).what != sighting::kind::unreadable ? 1 : 0;
    }
    if (majority_.reached(is_readable) == 0) {
        accepted_ = format::ballot_number_max;
    }
}

// Continues the grant as if all nodes had joined a ballot for it: the grant comes into force once
// our first block that contains it is confirmed. The reads that confirm this block also show
// whether other nodes have written since the crash.
void lease_safety::go_on() {
    joined_ = former_->joined;
    joined_ring_ = former_->value.ring;
    refused_below_ = former_->refused_below;
    value_ = former_->value;
    accepted_ = value_.epoch;
    granting_ = grant_state::accepted;
    acceptance_sequence_ = block_.sequence + 1;
    silent_until_ns_ = now_ns_ + times_.drop_ns;
}

void lease_safety::give_up_former() {
    if (is_going_on() && granting_ == grant_state::accepted) {
        end_grant(grant_state::none, lease_event::grant_lost);
    }
    former_.reset();
}

void lease_safety::compare_with_former(const volume_was_read& done) {
    if (!former_) {
        return;
    }
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (!was_heard(slot, done.table[slot])) {
            give_up_former();
            return;
        }
    }
    const sighting& own = done.table[options_.slot];
    if (own.what == sighting::kind::intact && own.stamp.incarnation == former_->incarnation) {
        former_shown_[done.volume] = 1;
    }
}

// Whether `shown` was known to our previous incarnation, or is a block that we have written
// ourselves.
bool lease_safety::was_heard(slot_index slot, const sighting& shown) const noexcept {
    const format::block_stamp& stamp = shown.stamp;
    if (slot == options_.slot) {
        // Our own slot may be unreadable because we were writing to it.
        return shown.what == sighting::kind::unreadable ||
               (stamp.incarnation == options_.incarnation && stamp.sequence <= block_.sequence) ||
               (stamp.incarnation == former_->incarnation && stamp.sequence <= former_->sequence);
    }
    const format::quorum_echo& heard = former_->heard[slot];
    return heard.incarnation == 0
               ? shown.what == sighting::kind::empty
               : shown.what == sighting::kind::intact && stamp.incarnation == heard.incarnation &&
                     stamp.sequence <= heard.sequence;
}

}  // namespace diskhb::quorumd
