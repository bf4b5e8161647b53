// SPDX-License-Identifier: BSD-3-Clause
// The inputs and outputs of lease_safety. lease_ballot.cpp, lease_vote.cpp, lease_change.cpp and
// lease_former.cpp contain its decisions.
#include "plugin/quorumd/lease/lease_safety.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/clock.hpp"
#include "format/features.hpp"
#include "plugin/quorumd/lease/lease_features.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_state;
using format::vote_state;

namespace {

std::uint64_t in_ns(milliseconds duration) noexcept {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(duration).count());
}

volume_agreement::options agreement_options(const lease_options& options,
                                            const lease_times& times) noexcept {
    return {options.slot,        options.slots, first_volumes(options.volumes),
            options.new_volumes, options.how,   times.interval_ns,
            times.drop_ns,       times.take_ns};
}

}  // namespace

lease_times::lease_times(const timings& times) noexcept
    : interval_ns(in_ns(times.interval)),
      drop_ns(in_ns(times.drop)),
      take_ns(in_ns(times.take)),
      settle_ns(in_ns(times.settle)),
      margin_ns(in_ns(times.margin)),
      answer_ns(in_ns(times.answer)),
      message_ns(in_ns(times.detection + times.margin)),
      poll_ns(in_ns(times.device_timeout) + message_ns),
      device_timeout_ns(in_ns(times.device_timeout)) {}

lease_safety::lease_safety(const lease_options& options)
    : options_(options),
      times_(options.times),
      majority_(first_volumes(options.volumes), options.new_volumes),
      agreement_(agreement_options(options, times_)),
      neighbours_(options.slots),
      witnesses_(options.slots),
      published_echoes_(options.slots),
      former_(options.former) {
    DISKHB_ASSERT(options.slot < options.slots && options.slots <= format::slots_max);
    DISKHB_ASSERT(options.incarnation != 0 && check(options.times).safe());
    block_.node_id = options.node_id;
    block_.incarnation = options.incarnation;
    block_.statement = options.statement;
    block_.linger_ms = static_cast<std::uint32_t>(linger(options.times).count());
}

std::uint64_t lease_safety::chain_end_ns() const noexcept {
    return chain_ns_ == 0 ? 0 : chain_ns_ + times_.drop_ns;
}

std::uint64_t lease_safety::next_end_ns() const noexcept {
    std::uint64_t next_ns = never_ns;
    for (const std::uint64_t end_ns : {vote_end_ns_, answer_by_ns_, quarantine_end_ns_,
                                       standing_end_ns_, silent_until_ns_, chain_end_ns()}) {
        if (end_ns > now_ns_) {
            next_ns = std::min(next_ns, end_ns);
        }
    }
    return next_ns;
}

void lease_safety::pass_time(std::uint64_t now_ns) {
    const std::uint64_t last_ns = now_ns_;
    now_ns_ = std::max(now_ns_, now_ns);
    if (started_ns_ == 0) {
        started_ns_ = now_ns_;
        quarantine_end_ns_ = now_ns_ + times_.take_ns;
        // A vote of our previous incarnation may still count, in any membership.
        standing_end_ns_ = now_ns_ + times_.poll_ns;
    } else if (now_ns_ - last_ns > times_.interval_ns + times_.margin_ns) {
        defer(now_ns_ - last_ns - times_.interval_ns);
    }
    if (is_going_on() && now_ns_ >= silent_until_ns_) {
        give_up_former();
    }
    lapse();
}

// Extends all waits for other nodes by `missed_ns`, the time during which step() was not called.
// step() is called at least once per interval, unless this process was suspended or the clock
// jumped. We read no blocks during that time, so it does not count towards another node's silence.
// Our own vote and grant still expire on schedule.
void lease_safety::defer(std::uint64_t missed_ns) {
    for (neighbour& each : neighbours_) {
        each.defer_silence(missed_ns);
    }
    for (std::uint64_t& known_ns : ballot_known_ns_) {
        known_ns += known_ns == 0 ? 0 : missed_ns;
    }
    quarantine_end_ns_ += missed_ns;
    standing_end_ns_ += standing_end_ns_ == 0 ? 0 : missed_ns;
}

void lease_safety::raise_times(const timings& times) {
    const lease_times raised(times);
    DISKHB_ASSERT(check(times).safe() && raised.message_ns >= times_.message_ns &&
                  raised.take_ns >= times_.take_ns);
    quarantine_end_ns_ += raised.take_ns - times_.take_ns;
    standing_end_ns_ += standing_end_ns_ == 0 ? 0 : raised.poll_ns - times_.poll_ns;
    times_ = raised;
    agreement_.raise_take(raised.take_ns);
    block_.linger_ms = static_cast<std::uint32_t>(linger(times).count());
    has_news_ = true;
}

void lease_safety::begin(bool was_clean) {
    takes_part_ = true;
    if (was_clean) {
        // leave() writes the farewell only when no vote stands.
        standing_end_ns_ = 0;
        state_ = quorum_state::running;
    }
    if (const format::quorum_block* const former = neighbours_[options_.slot].newest()) {
        std::copy_n(former->echoes.begin(), published_echoes_.size(), published_echoes_.begin());
    }
    recall_acceptance();
    if (!was_clean && may_go_on()) {
        go_on();
    } else {
        former_.reset();
    }
    has_news_ = true;
    add_event(lease_event::joined_table);
}

void lease_safety::end_quarantine() {
    if (now_ns_ < quarantine_end_ns_) {
        return;
    }
    if (accepted_ > joined_.number) {
        accepted_ = 0;  // it was that of a previous incarnation
    }
    if (state_ == quorum_state::starting) {
        state_ = quorum_state::running;
        has_news_ = true;
    }
}

bool lease_safety::show(const volume_was_read& done) {
    DISKHB_ASSERT(done.table.size() == options_.slots);
    if (!agreement_.identify(done.volume, done.uuid, done.table)) {
        return false;
    }
    std::uint64_t missing_ns = 0;
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const sighting& shown = done.table[slot];
        if (shown.what == sighting::kind::intact) {
            agreement_.look_at(slot, *shown.block);
        }
        const bool is_news = neighbours_[slot].show(done.volume, shown, done.issued_ns, now_ns_);
        if (!is_news) {
            continue;
        }
        const format::quorum_block& block = *neighbours_[slot].newest();
        highest_number_ = std::max({highest_number_, block.joined.number, block.value.epoch});
        if (block.accepted != format::ballot_number_max) {
            highest_number_ = std::max(highest_number_, block.accepted);
        }
        if (slot == options_.slot) {
            continue;
        }
        missing_ns = std::max(missing_ns, hear_clock(slot));
        for (slot_index other = 0; other < options_.slots; ++other) {
            if (other != slot && other != options_.slot) {
                neighbours_[other].hear_of(block.echoes[other], now_ns_);
            }
        }
    }
    // If our clock was stopped, the data that we read or wrote before that is older than it seems.
    if (missing_ns > times_.margin_ns) {
        ++counters_.clock_standstills;
        add_event(lease_event::clock_stood_still);
        start_over();
    }
    yield_to_later_grants(done.table);
    compare_with_former(done);
    look_at_own_slot(done);
    if (leaving_known_ns_[done.volume] != 0 && done.issued_ns >= leaving_known_ns_[done.volume]) {
        leaving_read_[done.volume] = 1;
    }
    return true;
}

void lease_safety::count_devices(const devices_were_counted& devices) {
    agreement_.count_devices(devices.ring, devices.with_device);
}

void lease_safety::judge_volumes() {
    if (!takes_part_ && agreement_.was_completed()) {
        agreement_.arrive(now_ns_);
        majority_ = volume_majority(agreement_.in_force());
    }
    agreement_.judge({neighbours_, ring_, ring_members_, takes_part_, now_ns_});
    const bool may_become_clear = now_ns_ < silent_until_ns_ && agreement_.may_wait();
    if (!agreement_.may_vote() && !may_become_clear) {
        vote_end_ns_ = 0;
        abandon(lease_event::grant_revoked);
    }
}

// Returns how long our clock was stopped, according to the newest block in `slot`; 0 if it was not.
std::uint64_t lease_safety::hear_clock(slot_index slot) {
    const format::quorum_block& block = *neighbours_[slot].newest();
    const format::quorum_echo& echo = block.echoes[options_.slot];
    const own_blocks::record* const answered =
        echo.incarnation == options_.incarnation ? own_.find(echo.sequence) : nullptr;
    return witnesses_[slot].hear(
        {block.incarnation, block.clock_ns, answered != nullptr ? answered->made_ns : 0, now_ns_},
        times_.drop_ns / 4);
}

// Discards all blocks that we have created so far, as if `drop` had passed: our grant, vote and
// ballot can only be based on blocks that we create from now on.
void lease_safety::start_over() {
    own_.start_over();
    torn_since_ns_.fill(0);
    for (clock_witness& each : witnesses_) {
        each.forget();
    }
    confirm();
}

void lease_safety::look_at_own_slot(const volume_was_read& done) {
    const sighting& shown = done.table[options_.slot];
    std::uint64_t& torn_since_ns = torn_since_ns_[done.volume];
    if (shown.what == sighting::kind::unreadable) {
        // One of our own writes may have been in progress during this read, and another one during
        // the next read. Ignore an unreadable slot until it has been unreadable for `margin`.
        torn_since_ns = torn_since_ns == 0 ? now_ns_ : torn_since_ns;
        if (done.issued_ns < torn_since_ns + times_.margin_ns) {
            return;
        }
    } else {
        torn_since_ns = 0;
    }
    if (shown.what == sighting::kind::intact && block_.sequence == 0) {
        accepted_ = std::max(accepted_, shown.block->accepted);
    }
    // A sequence number higher than any we have used comes from a copy of this process, e.g. in a
    // cloned virtual machine.
    const bool is_ours = shown.what == sighting::kind::intact &&
                         shown.stamp.incarnation == options_.incarnation &&
                         shown.stamp.sequence <= block_.sequence;
    if (!own_.show(done.volume, is_ours ? shown.stamp.sequence : 0, majority_)) {
        ++counters_.blocks_disappeared;
        add_event(lease_event::block_disappeared);
        leaving_known_ns_[done.volume] = 0;
        leaving_read_[done.volume] = 0;
    }
    if (is_ours && ballot_known_ns_[done.volume] == 0 && shown.stamp.sequence >= ballot_sequence_) {
        // Ignore reads of this volume for the ballot until `margin` has passed, because the volume
        // may return stale data until then. Of two nodes that start a ballot at the same time, at
        // least one must read the other's block.
        ballot_known_ns_[done.volume] = now_ns_ + times_.margin_ns;
    }
    if (is_ours && leaving_known_ns_[done.volume] == 0 && leaving_sequence_ != 0 &&
        shown.stamp.sequence >= leaving_sequence_) {
        leaving_known_ns_[done.volume] = now_ns_ + times_.margin_ns;
    }
    confirm();
}

// Bases our grant and vote on the newest block that is on a majority of the volumes.
void lease_safety::confirm() {
    const own_blocks::record* const confirmed = own_.confirmed();
    const std::uint64_t made_ns = confirmed != nullptr ? confirmed->made_ns : 0;
    if (chain_ns_ == 0 || made_ns > chain_ns_ + times_.drop_ns) {
        chain_since_ns_ = made_ns;
    }
    chain_ns_ = made_ns;
    vote_end_ns_ = std::min(vote_end_ns_, chain_end_ns());
    lapse();
}

void lease_safety::change_ring(const ring_has_changed& change) {
    const bool is_ours = change.ring.known() && change.members.test(options_.slot);
    const membership_id ring = is_ours ? change.ring : membership_id{};
    if (ring == ring_) {
        // The same membership, but a member may have got its slot since. A grant is for the
        // membership, so it extends to that member.
        ring_members_ = is_ours ? change.members : slot_set{};
        if (is_ours && granting_ != grant_state::none && value_.ring == ring_) {
            value_.members = ring_members_;
        }
        return;
    }
    confine_vote_to(ring);

    last_ring_ = ring_;
    ring_ = ring;
    ring_members_ = is_ours ? change.members : slot_set{};
    ring_since_ns_ = now_ns_;
    answer_by_ns_ = change.is_waiting ? now_ns_ + times_.answer_ns : 0;
    epoch_at_change_ = granting_ == grant_state::granted ? value_.epoch : 0;
    for (const neighbour& each : neighbours_) {
        if (each.newest() != nullptr && each.newest()->granting == grant_state::granted) {
            epoch_at_change_ = std::max(epoch_at_change_, each.newest()->value.epoch);
        }
    }
    vote_end_ns_ = 0;
    vote_epoch_ = 0;
    if (granting_ != grant_state::none && value_.ring == ring_ && value_.members == ring_members_) {
        // Keep the grant of our previous incarnation: it is for the membership that Corosync has
        // just reported.
    } else if (granting_ == grant_state::granted) {
        end_grant(ring_.known() ? grant_state::revoked : grant_state::none,
                  lease_event::grant_revoked);
    } else if (granting_ != grant_state::none) {
        end_grant(grant_state::none, lease_event::ballot_lost);
    }
    has_news_ = true;
}

// An early report may be out of date, so it must not end a vote of this incarnation.
void lease_safety::see_early_ring(const membership_id& ring) {
    if (!ring_.known()) {
        confine_vote_to(ring);
    }
}

// votequorum rejects polls for an earlier membership, and counts no earlier vote until the sync
// phase is over. In the first membership that we see after a crash, a vote of our previous
// incarnation may still count.
void lease_safety::confine_vote_to(const membership_id& ring) {
    if (standing_ring_.known() && standing_ring_ != ring) {
        standing_end_ns_ = 0;
    }
    standing_ring_ = ring;
}

void lease_safety::poll_was_accepted(std::uint64_t generation) {
    if (generation != vote_.generation) {
        return;
    }
    if (vote_.vote == vote_state::yes) {
        // votequorum sends a message about a "yes" only if it has no vote from us, or if our last
        // vote has timed out.
        const bool is_first =
            yes_since_ns_ == 0 || now_ns_ >= yes_accepted_ns_ + times_.device_timeout_ns;
        yes_since_ns_ = is_first ? now_ns_ : yes_since_ns_;
        yes_accepted_ns_ = now_ns_;
    } else if (vote_.vote == vote_state::no) {
        withdrawn_ = generation;
        // Our vote stops counting within message_ns, even if nothing proves that the votes were
        // recounted: by then, the message about the "no" has gone around the token ring, or the
        // membership has changed.
        standing_end_ns_ = std::min(standing_end_ns_, now_ns_ + times_.message_ns);
    }
}

void lease_safety::withdrawal_took_effect(const quorumd::withdrawal_took_effect& proof) {
    const bool is_withdrawn = proof.generation == withdrawn_ && withdrawn_ == vote_.generation;
    // votequorum also updates the device's flags from this node's own messages. The message for a
    // recent "yes" may arrive late and set the flags again.
    const bool is_yes_old = now_ns_ >= yes_since_ns_ + times_.message_ns;
    if (is_withdrawn && (proof.by_own_message || is_yes_old)) {
        standing_end_ns_ = 0;
    }
}

void lease_safety::stop() {
    takes_part_ = false;
    vote_end_ns_ = 0;
    if (granting_ == grant_state::granted) {
        revoke(ring_);
    } else if (granting_ != grant_state::none) {
        end_grant(grant_state::none, lease_event::ballot_lost);
    }
}

bool lease_safety::leave() {
    if (state_ == quorum_state::stopped || takes_part_ || may_have_vote_outside({})) {
        return false;
    }
    state_ = quorum_state::stopped;
    has_news_ = true;
    return true;
}

void lease_safety::give_up() {
    takes_part_ = false;
    former_.reset();
    silent_until_ns_ = 0;
    granting_ = grant_state::none;
    vote_.vote = vote_state::no;
    ++vote_.generation;
}

void lease_safety::make_block(std::uint32_t score, format::heuristics_result heuristics) {
    // Acknowledge only blocks that we had read before we created our newest confirmed block. That
    // block is on a majority of the volumes, so every node that starts a ballot reads it.
    if (const own_blocks::record* const confirmed = own_.confirmed()) {
        published_echoes_ = confirmed->heard;
    }
    renewal_ += granting_ == grant_state::granted ? 1 : 0;
    block_.state = state_;
    block_.volumes = agreement_.statement();
    block_.statement.digest = block_.volumes.digest;
    ++block_.sequence;
    block_.ready = is_ready();
    block_.score = score;
    block_.heuristics = heuristics;
    block_.ring = ring_;
    block_.ring_members = ring_members_;
    block_.joined = joined_;
    block_.accepted = accepted_;
    block_.granting = granting_;
    block_.value = value_;
    block_.renewal = renewal_;
    block_.successor = successor_;
    block_.vote = vote_.vote;
    block_.vote_epoch = vote_.vote == vote_state::yes ? vote_epoch_ : 0;
    block_.clock_ns = now_ns_;
    block_.granted_at_ns = granted_at_ns_;
    std::copy(published_echoes_.begin(), published_echoes_.end(), block_.echoes.begin());
    block_.has_test_record = (usable_features(block_.statement.features, *this, now_ns_) &
                              format::bit_of(format::node_feature::test)) != 0;

    own_.forget_before(now_ns_ - std::min(now_ns_, 2 * times_.drop_ns));
    own_blocks::record& record = own_.add(block_.sequence, now_ns_);
    record.heard.assign(options_.slots, {});
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        record.heard[slot] = neighbours_[slot].heard();
    }
    has_news_ = false;
}

std::vector<lease_event> lease_safety::take_events() { return std::exchange(events_, {}); }

}  // namespace diskhb::quorumd
