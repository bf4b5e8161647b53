// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/lease.hpp"

#include <algorithm>

#include "plugin/quorum/lease/block_names.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_state;
using format::vote_state;

namespace {

// When newer blocks of another incarnation have appeared in our slot this many times, another
// daemon must be writing to it. Fewer occurrences do not prove this: a device may return first an
// older, then a newer block of our previous incarnation.
constexpr unsigned strange_blocks_max = 3;

// Whether an intact block in our slot may have been written before our first one.
bool may_be_replay(const sighting& shown, const lease_safety& safety) noexcept {
    if (!shown.is_sealed || shown.stamp.incarnation == safety.options().incarnation) {
        return false;
    }
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        if (safety.seen(slot).is_fresh(shown.block->echoes[slot])) {
            return false;
        }
    }
    return true;
}

}  // namespace

BOOST_DESCRIBE_ENUM(lease_event, joined_table, ballot_started, ballot_lost, grant_obtained,
                    grant_continued, grant_lost, grant_revoked, vote_cast, vote_withdrawn,
                    said_no_in_time, block_disappeared, clock_stood_still, grant_overruled,
                    volumes_joint, volumes_leaving, volumes_changed, corosync_hangs,
                    corosync_answers, override_ended);

const char* name_of(lease_event event) noexcept { return format::name_of(event); }

lease::lease(const lease_options& options)
    : safety_(std::make_unique<lease_safety>(options)),
      policy_(options),
      volumes_(volumes_max),
      score_(options.score) {}

const lease_actions& lease::step(const lease_input& input, std::uint64_t now_ns) {
    actions_.writes.clear();
    actions_.reads.clear();
    safety_->pass_time(now_ns);
    std::visit([this](const auto& each) { handle(each); }, input);
    safety_->judge_volumes();
    if (phase_ == phase::watching) {
        watch();
    }
    safety_->judge_members();
    if (phase_ == phase::watching) {
        // A daemon without its volumes must not hold up a sync phase.
        safety_->order_vote(now_ns < safety_->started_ns() + 2 * safety_->times().drop_ns);
    }
    if (phase_ == phase::taking_part || phase_ == phase::stopping) {
        safety_->end_quarantine();
        safety_->advance_change(volumes_read_back());
        decide();
        finish();
        publish();
    }
    drive_volumes();
    actions_.can_write = actions_.can_write || safety_->is_ready();
    actions_.must_end = safety_->volumes().must_end();
    actions_.events = safety_->take_events();
    actions_.wake_ns = wake_time();
    return actions_;
}

void lease::decide() {
    const lease_concession conceded = policy_.concede(*safety_);
    if (conceded.abandons_ballot) {
        safety_->abandon(lease_event::ballot_lost);
    }
    if (conceded.joins) {
        safety_->join(*conceded.joins);
    }
    if (conceded.withdraws_vote_for) {
        safety_->withdraw_vote(*conceded.withdraws_vote_for);
    } else {
        safety_->resume_vote();
    }
    safety_->advance_ballot();
    const lease_decision decision = policy_.choose(*safety_);
    if (std::holds_alternative<ballot_is_wanted>(decision)) {
        safety_->start_ballot();
    } else if (std::holds_alternative<grant_is_abandoned>(decision)) {
        safety_->abandon(lease_event::grant_revoked);
    } else if (const auto* const revoked = std::get_if<grant_is_revoked>(&decision)) {
        safety_->revoke(revoked->successor);
    } else if (const auto* const named = std::get_if<successor_is_named>(&decision)) {
        safety_->name_successor(named->ring);
    }
    safety_->extend_vote();
    safety_->order_vote(policy_.waits_in_sync(*safety_));
}

std::optional<slot_index> lease::holder(std::uint64_t now_ns) const noexcept {
    if (safety_->granting() == grant_state::granted && now_ns < safety_->chain().right_end_ns()) {
        return safety_->options().slot;
    }
    return incumbent(*safety_);
}

std::set<std::uint64_t> lease::farewells() const {
    if (block().sequence == 0) {
        return safety_->options().farewells;
    }
    std::set<std::uint64_t> stopped{block().incarnation};
    for (slot_index slot = 0; slot < safety_->options().slots; ++slot) {
        if (slot != safety_->options().slot && seen(slot).has_said_farewell() &&
            seen(slot).has_left()) {
            stopped.insert(seen(slot).heard().incarnation);
        }
    }
    return stopped;
}

void lease::handle(const volume_was_read& done) {
    volume_state& volume = volumes_[done.volume];
    const std::uint64_t interval_ns = safety_->times().interval_ns;
    volume.busy = false;
    volume.next_read_ns = safety_->now_ns() + (is_hot() ? interval_ns / 10 : interval_ns / 2);
    if (!done.table.empty()) {
        volume.is_read_back = false;
        volume.is_foreign = !safety_->show(done);
        if (!volume.is_foreign) {
            look_at_own_slot(done);
        }
    }
}

void lease::look_at_own_slot(const volume_was_read& done) {
    volume_state& volume = volumes_[done.volume];
    const sighting& shown = done.table[safety_->options().slot];
    const bool is_intact = shown.what == sighting::kind::intact;
    if (is_intact && shown.stamp.incarnation == safety_->options().incarnation &&
        shown.stamp.sequence <= safety_->block().sequence) {
        // The volume may have lost a block although the write succeeded: write the block again.
        volume.written = std::min(volume.written, shown.stamp.sequence);
        volume.is_read_back = volume.written == volume.writing;
        return;
    }
    volume.written = 0;
    if (!is_intact || (phase_ != phase::watching && may_be_replay(shown, *safety_))) {
        return;
    }
    const bool goes_on = shown.stamp.incarnation == volume.other_writer.incarnation &&
                         shown.stamp.sequence > volume.other_writer.sequence;
    strange_blocks_ += goes_on ? 1 : 0;
    volume.other_writer = {shown.stamp.incarnation, shown.stamp.sequence};
    if (strange_blocks_ >= strange_blocks_max && phase_ != phase::excluded) {
        phase_ = phase::excluded;
        safety_->give_up();
        actions_.slot_is_taken = true;
    }
}

void lease::handle(const volume_was_written& done) {
    volume_state& volume = volumes_[done.volume];
    volume.busy = false;
    if (done.succeeded) {
        volume.written = volume.writing;
        volume.next_read_ns = 0;
    } else {
        volume.next_write_ns = safety_->now_ns() + safety_->times().interval_ns / 2;
    }
}

void lease::handle(const change_was_begun& change) {
    for (const unsigned volume : safety_->begin_change(change.new_volumes)) {
        volumes_[volume] = {};
    }
}

void lease::handle(const score_has_changed& change) {
    if (score_ != change.score || heuristics_ != change.heuristics) {
        safety_->note_news();
    }
    score_ = change.score;
    heuristics_ = change.heuristics;
    policy_.set_score(score_);
}

void lease::handle(const slots_have_changed& change) {
    safety_->name_slots(slots_, *change.slots);
    slots_ = *change.slots;
}

void lease::handle(const stop_was_asked&) {
    if (phase_ == phase::watching) {
        phase_ = phase::stopped;
        actions_.has_stopped = true;
    } else if (phase_ == phase::taking_part) {
        phase_ = phase::stopping;
        safety_->stop();
    }
}

// Checks before our first write whether another daemon is writing to our slot.
void lease::watch() {
    const neighbour& own = safety_->seen(safety_->options().slot);
    const auto on_majority = [this](const auto& value_of) {
        std::array<std::uint64_t, volumes_max> values{};
        for (unsigned volume = 0; volume < volumes_max; ++volume) {
            values[volume] = value_of(volume);
        }
        return safety_->majority().reached(values);
    };
    const auto is_known = [&](unsigned volume) { return own.was_shown(volume); };
    const auto is_newest = [&](unsigned volume) {
        const sighting& shown = own.shown(volume);
        return is_known(volume) &&
               (own.newest() == nullptr || (shown.what == sighting::kind::intact &&
                                            shown.stamp.sequence == own.newest()->sequence));
    };
    const auto quiet_ns = [&](unsigned volume) { return own.unchanged_ns(volume); };
    const auto newest_ns = [&](unsigned volume) {
        return is_newest(volume) ? quiet_ns(volume) : 0;
    };
    if (on_majority(is_known) == 0 || !safety_->volumes().may_write()) {
        return;
    }
    if (own.has_left() && on_majority(is_newest) != 0) {
        // For `margin`, stale data may hide an incarnation that has voted since.
        if (on_majority(newest_ns) >= safety_->started_ns() + safety_->times().margin_ns) {
            take_part(true);
        }
    } else if (safety_->may_go_on() ||
               on_majority(quiet_ns) >= own.sighted_ns() + safety_->times().drop_ns) {
        take_part(false);
    }
}

void lease::take_part(bool was_clean) {
    phase_ = phase::taking_part;
    safety_->begin(was_clean);
}

// Writes the farewell block (state `stopped`) once none of our votes can still count. When that
// block is confirmed, reports that the lease has stopped.
void lease::finish() {
    if (phase_ != phase::stopping) {
        return;
    }
    if (safety_->leave()) {
        stop_sequence_ = safety_->block().sequence + 1;
    }
    if (safety_->state() == quorum_state::stopped &&
        safety_->chain().confirmed_sequence() >= stop_sequence_) {
        phase_ = phase::stopped;
        actions_.has_stopped = true;
    }
}

void lease::publish() {
    // A later block on only some volumes would hide the farewell from our next incarnation.
    const bool has_said_all = block().state == quorum_state::stopped;
    const bool is_due =
        (safety_->has_news() && !has_said_all) || safety_->now_ns() >= next_block_ns_;
    bool any_idle = false;
    for (unsigned index = 0; index < volumes_.size(); ++index) {
        any_idle = any_idle ||
                   (has_volume(safety_->change().volumes_in_use(), index) && !volumes_[index].busy);
    }
    if (is_due && any_idle && phase_ != phase::stopped) {
        safety_->make_block(score_, heuristics_);
        next_block_ns_ = safety_->now_ns() + safety_->times().interval_ns;
    }
}

void lease::drive_volumes() {
    if (phase_ == phase::stopped || phase_ == phase::excluded) {
        return;
    }
    for (unsigned index = 0; index < volumes_.size(); ++index) {
        volume_state& volume = volumes_[index];
        if (volume.busy || !has_volume(safety_->change().volumes_in_use(), index)) {
            continue;
        }
        // Read each block back before the next write: only blocks that were read back allow this
        // node to vote.
        if (volume.next_read_ns != 0 && volume.written < safety_->block().sequence &&
            !volume.is_foreign && !has_volume(safety_->change().volumes_at_rest(), index) &&
            safety_->now_ns() >= volume.next_write_ns) {
            volume.is_read_back = false;
            volume.busy = true;
            volume.writing = safety_->block().sequence;
            actions_.writes.push_back(index);
        } else if (safety_->now_ns() >= volume.next_read_ns) {
            volume.busy = true;
            actions_.reads.push_back(index);
        }
    }
}

std::uint64_t lease::wake_time() const noexcept {
    std::uint64_t wake_ns = safety_->now_ns() + safety_->times().interval_ns;
    const auto not_after = [&](std::uint64_t time_ns) {
        if (time_ns > safety_->now_ns()) {
            wake_ns = std::min(wake_ns, time_ns);
        }
    };
    bool any_idle = false;
    for (unsigned index = 0; index < volumes_.size(); ++index) {
        const volume_state& volume = volumes_[index];
        if (!volume.busy && has_volume(safety_->change().volumes_in_use(), index)) {
            any_idle = true;
            not_after(volume.next_read_ns);
            not_after(volume.next_write_ns);
        }
    }
    if (any_idle) {
        not_after(next_block_ns_);
    }
    return std::min(wake_ns, safety_->next_end_ns());
}

volume_mask lease::volumes_read_back() const noexcept {
    volume_mask found = 0;
    for (unsigned index = 0; index < volumes_.size(); ++index) {
        if (volumes_[index].is_read_back) {
            found |= volume_mask{1} << index;
        }
    }
    return found;
}

// Whether a decision is pending, so that the volumes should be read more often.
bool lease::is_hot() const noexcept {
    const grant_state granting = safety_->granting();
    const std::uint64_t now_ns = safety_->now_ns();
    if (phase_ == phase::watching || vote().vote == vote_state::undecided ||
        granting == grant_state::claimed || granting == grant_state::accepted ||
        granting == grant_state::revoked ||
        now_ns < safety_->corosync().since_ns() + safety_->times().settle_ns) {
        return true;
    }
    for (slot_index slot = 0; slot < safety_->options().slots; ++slot) {
        const format::quorum_block* const block = seen(slot).newest();
        if (block != nullptr && now_ns < seen(slot).sighted_ns() + safety_->times().drop_ns &&
            (block->granting == grant_state::claimed || block->granting == grant_state::accepted ||
             (block->granting == grant_state::revoked && block->state != quorum_state::stopped))) {
            return true;
        }
    }
    return false;
}

}  // namespace diskhb::quorumd
