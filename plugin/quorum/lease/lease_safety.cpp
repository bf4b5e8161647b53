// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/lease_safety.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/clock.hpp"
#include "format/features.hpp"
#include "plugin/quorum/lease/lease_features.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::vote_state;

namespace {

volume_agreement::options agreement_options(const lease_options& options,
                                            const lease_times& times) {
    return {options.slot,
            options.slots,
            first_volumes(options.volumes),
            options.new_volumes,
            options.how,
            times.interval_ns,
            times.drop_ns,
            times.take_ns,
            options.former ? options.former->volumes : format::volume_set{},
            options.mismatch};
}

}  // namespace

lease_safety::lease_safety(const lease_options& options)
    : context_(options), agreement_(agreement_options(options, context_.times)) {
    DISKHB_ASSERT(options.slot < options.slots && options.slots <= format::slots_max);
    DISKHB_ASSERT(options.incarnation != 0 && first_error(check(options.times)).empty());
    block_.node_id = options.node_id;
    block_.incarnation = options.incarnation;
    block_.statement = options.statement;
    block_.linger_ms = static_cast<std::uint32_t>(linger(options.times).count());
}

// --- Time, and the life of this incarnation.

std::uint64_t lease_safety::next_end_ns() const noexcept {
    std::uint64_t next_ns = never_ns;
    for (const std::uint64_t end_ns : {vote_.end_ns(), answer_by_ns_, quarantine_end_ns_,
                                       standing_.end_ns(), silent_until_ns_, chain_.end_ns()}) {
        if (end_ns > now_ns()) {
            next_ns = std::min(next_ns, end_ns);
        }
    }
    return next_ns;
}

void lease_safety::pass_time(std::uint64_t now_ns) {
    const std::uint64_t passed_ns = now_ns - std::min(now_ns, context_.now_ns);
    context_.now_ns += passed_ns;
    if (started_ns_ == 0) {
        started_ns_ = now_ns;
        quarantine_end_ns_ = now_ns + times().take_ns;
        standing_.inherit();
    } else if (passed_ns > times().interval_ns + times().margin_ns) {
        // step() is called at least once per interval, unless this process was suspended or the
        // clock jumped. We read no blocks during that time, so it extends all waits for other
        // nodes. Our own vote and grant still expire on schedule.
        const std::uint64_t missed_ns = passed_ns - times().interval_ns;
        others_.defer(missed_ns);
        grant_.fence().defer(missed_ns);
        quarantine_end_ns_ += missed_ns;
        standing_.prolong(missed_ns);
    }
    if (is_going_on() && context_.now_ns >= silent_until_ns_) {
        give_up_former();
    }
    lapse();
}

void lease_safety::name_slots(const format::slot_map& before, const format::slot_map& slots) {
    const slot_index own = slots.slot_of(options().node_id);
    DISKHB_ASSERT(own == options().slot || (block_.sequence == 0 && own < options().slots));
    context_.options.slot = own;
    agreement_.name_slots(slots);
    agreement_.move_to(own);
    const auto moved = [&](const slot_set& nodes) {
        return slots_of(nodes_of(nodes, before), slots);
    };
    context_.voters.listed = moved(voters().listed);
    corosync_.change_ring(corosync_.reported(), moved(corosync_.reported_members()));
    word_.rename(corosync_.reported_members());
}

void lease_safety::raise_times(const timings& times) {
    const lease_times raised(times);
    const lease_times before = std::exchange(context_.times, raised);
    DISKHB_ASSERT(first_error(check(times)).empty() && raised.message_ns >= before.message_ns &&
                  raised.take_ns >= before.take_ns);
    quarantine_end_ns_ += raised.take_ns - before.take_ns;
    standing_.prolong(raised.poll_ns - before.poll_ns);
    agreement_.raise_take(raised.take_ns);
    context_.options.times = times;
    note_news();
}

void lease_safety::begin(bool was_clean) {
    takes_part_ = true;
    if (was_clean) {
        if (order().vote == vote_state::no) {
            standing_.clear();  // leave() writes the farewell only when no vote stands
        }
        state_ = quorum_state::running;
    }
    if (const quorum_block* const former = others_[options().slot].newest()) {
        chain_.inherit(*former);
    }
    recall_acceptance();
    if (!was_clean && may_go_on()) {
        go_on(*former_.get());
    } else {
        former_.forget();
    }
    context_.announce(lease_event::joined_table);
}

void lease_safety::end_quarantine() {
    if (now_ns() < quarantine_end_ns_) {
        return;
    }
    if (grant_.accepted() > joined_number()) {
        grant_.set_accepted(0);  // it was that of a previous incarnation
    }
    if (state_ == quorum_state::starting) {
        state_ = quorum_state::running;
        note_news();
    }
}

void lease_safety::stop() {
    takes_part_ = false;
    has_ended_ = true;
    vote_.end();
    if (grant_.is_in_force()) {
        revoke(ring());
    } else {
        abandon(lease_event::ballot_lost);
    }
}

bool lease_safety::leave() {
    if (state_ == quorum_state::stopped || takes_part_ || may_have_vote_outside({})) {
        return false;
    }
    state_ = quorum_state::stopped;
    note_news();
    return true;
}

void lease_safety::give_up() {
    takes_part_ = false;
    has_ended_ = true;
    former_.forget();
    abandon(lease_event::grant_revoked);
    standing_.give_up();
}

// --- What the volumes show.

bool lease_safety::show(const volume_was_read& done) {
    DISKHB_ASSERT(done.table.size() == options().slots);
    if (!agreement_.identify(done.volume, done.uuid, done.table)) {
        return false;
    }
    for (slot_index slot = 0; slot < options().slots; ++slot) {
        if (done.table[slot].what == sighting::kind::intact) {
            agreement_.look_at(slot, *done.table[slot].block);
        }
    }
    // If our clock was stopped, the data that we read or wrote before that is older than it seems.
    if (others_.show(done, chain_) > times().margin_ns) {
        ++context_.counters.clock_standstills;
        context_.events.push_back(lease_event::clock_stood_still);
        chain_.start_over();
        others_.forget_clocks();
        follow_chain();
    }
    yield_to_later_grants(done.table);
    succession_.show(done.table);
    if (!former_.show(done)) {
        give_up_former();
    }
    const sighting& shown = done.table[options().slot];
    if (shown.what == sighting::kind::intact && block_.sequence == 0) {
        grant_.set_accepted(std::max(grant_.accepted(), shown.block->accepted));
    }
    const block_chain::reading own = chain_.show(done);
    grant_.fence().show(done.volume, own.sequence, context_);
    change_.show(done, own);
    follow_chain();
    return true;
}

void lease_safety::follow_chain() {
    vote_.follow_chain();
    lapse();
}

void lease_safety::judge_volumes() {
    if (!takes_part_) {
        change_.resume();
    }
    agreement_.judge({others_.all(), ring(), corosync_.members(), takes_part_, now_ns()});
    if (block_.sequence == 0 && agreement_.to_come() == 0) {
        // The blocks may have shown that the configured change is complete.
        context_.majority = volume_majority(agreement_.in_force());
    }
    const bool may_become_clear = now_ns() < silent_until_ns_ && agreement_.may_wait();
    if (!agreement_.may_vote() && !may_become_clear) {
        vote_.end();
        abandon(lease_event::grant_revoked);
    }
}

std::vector<unsigned> lease_safety::begin_change(volume_mask new_volumes) {
    std::vector<unsigned> added = change_.begin(new_volumes);
    for (const unsigned volume : added) {
        chain_.forget_volume(volume);
        grant_.fence().forget(volume);
        others_.forget_volume(volume);
    }
    return added;
}

// --- Which partitions may have the vote.

bool lease_safety::is_barred() const noexcept {
    const bool is_too_small = ring().known() && voters().loses_by_count(corosync_.members());
    return (is_barred_ || is_too_small) && !word_.holds();
}

// A Corosync that has stood still lists heirs that have gone on without it. But a membership also
// seems older than the record if Corosync has lost its state folder.
slot_set lease_safety::present_in(const membership_id& ring,
                                  const slot_set& members) const noexcept {
    if (ring.sequence >= record().ring_sequence) {
        return members;
    }
    slot_set present;
    for (slot_index slot = 0; slot < options().slots; ++slot) {
        const neighbour& other = others_[slot];
        if (slot == options().slot
                ? corosync_.ring() == ring
                : other.is_alive(now_ns(), times().drop_ns) && other.newest()->ring == ring) {
            present.set(slot);
        }
    }
    return present;
}

bool lease_safety::may_win(const membership_id& ring, const slot_set& members) const noexcept {
    return !voters().loses_by_count(members) &&
           succession_.awaited_by(present_in(ring, members)).empty();
}

bool lease_safety::may_we_win() const noexcept {
    return word_.holds() || (!is_barred() && may_win(ring(), corosync_.members()));
}

void lease_safety::judge_members() {
    const slot_set members = corosync_.members();
    word_.follow(corosync_.reported_members(), vote_.is_valid());
    const bool is_counted = corosync_.is_full() || voters().wins_by_count(members);
    if (takes_part_ && corosync_.is_quorate() && (vote_.is_valid() || is_counted)) {
        succession_.note_quorum(ring(), members);
    }
    if (is_barred()) {
        vote_.end();
        abandon(lease_event::grant_revoked);
    } else if (granting() == grant_state::claimed && !may_we_win()) {
        abandon(lease_event::ballot_lost);
    }
    // Nobody else can get a grant then, so a longer vote delays nobody.
    chain_.set_lone(grant_.is_in_force() && members.count() == 1 &&
                    succession_.record().heirs == members);
    follow_chain();
}

// --- What Corosync reports.

void lease_safety::change_ring(const ring_has_changed& change) {
    const bool is_ours = change.ring.known() && change.members.test(options().slot);
    const membership_id next = is_ours ? change.ring : membership_id{};
    const slot_set members = is_ours ? change.members : slot_set{};
    const membership_id before = corosync_.reported();
    if (next != before) {
        others_.change_ring(before, corosync_.reported_members(), members, corosync_.end_ns());
    }
    corosync_.change_ring(next, members);
    is_barred_ = change.is_barred;
    if (next == before) {
        // The same membership, but a member may have got its slot since. A grant is for the
        // membership, so it extends to that member.
        if (is_ours && granting() != grant_state::none && grant_.value().ring == next) {
            grant_.set_members(members);
        }
        return;
    }
    standing_.confine_to(next);
    if (change.is_waiting) {
        standing_.hold_up_sync();
    }
    // Our first membership may have no sync phase, and then the device soon times out.
    const std::uint64_t wait_ns =
        before.known() ? times().answer_ns : std::min(times().answer_ns, times().drop_ns);
    answer_by_ns_ = change.is_waiting ? now_ns() + wait_ns : 0;
    speak_for_ring();
}

// Ends what belongs to the membership for which we spoke before.
void lease_safety::speak_for_ring() {
    epoch_at_change_ =
        std::max(grant_.is_in_force() ? grant_.value().epoch : 0, others_.newest_epoch());
    vote_.change_ring();
    note_news();
    const format::grant& value = grant_.value();
    if (value.ring == ring() && value.members == corosync_.members()) {
        return;  // the grant of our previous incarnation is for this membership
    }
    if (grant_.is_in_force()) {
        end_grant(ring().known() ? grant_state::revoked : grant_state::none,
                  lease_event::grant_revoked);
    } else {
        abandon(lease_event::ballot_lost);
    }
}

// An early report may be out of date, so it must not end a vote of this incarnation.
void lease_safety::see_early_ring(const membership_id& ring) {
    if (!corosync_.reported().known()) {
        standing_.confine_to(ring);
    }
}

void lease_safety::count_votes(const votes_were_counted& votes) {
    const bool was_full = corosync_.is_full();
    corosync_.count_votes(votes);
    if (corosync_.is_full() != was_full) {
        note_news();
    }
}

void lease_safety::check_corosync(const corosync_was_checked& checked) {
    const bool hung = corosync_.hangs();
    corosync_.check(checked);
    if (corosync_.hangs() != hung) {
        context_.events.push_back(hung ? lease_event::corosync_answers
                                       : lease_event::corosync_hangs);
        speak_for_ring();
    }
}

void lease_safety::poll_was_accepted(std::uint64_t generation) {
    corosync_.hear_answer();
    standing_.poll_was_accepted(generation);
}

void lease_safety::withdrawal_took_effect(const quorumd::withdrawal_took_effect& proof) {
    standing_.withdrawal_took_effect(proof);
}

// --- Ballots and grants.

// Ends our grant or ballot when our blocks no longer reach a majority of the volumes in time. A
// grant or ballot that has ended must not be resumed, because another node may have started a
// ballot on the assumption that it has ended.
void lease_safety::lapse() {
    if (granting() == grant_state::none || granting() == grant_state::revoked ||
        now_ns() < chain_.right_end_ns() || is_going_on()) {
        return;
    }
    abandon(grant_.is_in_force() ? lease_event::grant_lost : lease_event::ballot_lost);
}

void lease_safety::end_grant(grant_state left, lease_event why) {
    former_.forget();
    silent_until_ns_ = 0;
    grant_.end(left, why);
}

// Ends our vote and grant if a block shows a later grant for another membership, even if that grant
// has ended since. Such a grant comes into force only when all our votes have expired by its
// holder's clock. If our vote is still valid by our own clock, our clock is wrong.
void lease_safety::yield_to_later_grants(std::span<const sighting> table) {
    for (slot_index slot = 0; slot < options().slots; ++slot) {
        if (slot == options().slot) {
            continue;
        }
        if (const quorum_block* const block = others_[slot].newest()) {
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
    if (block.value.ring == ring() ||
        (block.granting != grant_state::accepted && block.granting != grant_state::granted &&
         block.granting != grant_state::revoked)) {
        return;
    }
    const std::uint64_t epoch = block.value.epoch;
    const bool ends_vote = vote_.is_valid() && vote_.epoch() < epoch;
    const bool ends_grant =
        (grant_.is_ballot() || grant_.is_in_force()) && grant_.value().epoch < epoch;
    if (ends_vote || (ends_grant && grant_.is_in_force())) {
        ++context_.counters.grants_overruled;
        context_.events.push_back(lease_event::grant_overruled);
        vote_.end();
    }
    if (ends_grant) {
        abandon(grant_.is_in_force() ? lease_event::grant_lost : lease_event::ballot_lost);
    }
    promises_.refuse_below(epoch);
    if (epoch > joined_number()) {
        // Publishing this promise tells the holder in our membership that we cannot vote under its
        // grant.
        promises_.join({epoch, block.incarnation}, block.value.ring);
    }
}

std::uint64_t lease_safety::last_number() const noexcept {
    return std::max(
        {others_.highest_number(), joined_number(), grant_.accepted(), succession_.record().epoch});
}

bool lease_safety::may_ballot() const noexcept {
    // The highest ballot number seen may come from a faulty block, and may be so high that no
    // higher one is left for our ballot.
    const bool has_number = last_number() < format::ballot_number_max - format::slots_max;
    return takes_part_ && state_ == quorum_state::running && ring().known() && !chain_.is_sick() &&
           has_number && agreement_.may_vote() && may_we_win();
}

void lease_safety::start_ballot() {
    if (!may_ballot()) {
        return;
    }
    const bool votes_as_promised = order().vote == vote_state::yes && vote_.is_valid() &&
                                   joined_number() == vote_.epoch() &&
                                   promises_.joined_ring() == ring();
    const std::uint64_t number = format::next_ballot(last_number(), options().slot);
    promises_.join({number, options().incarnation}, ring());
    grant_.claim({number, ring(), corosync_.members()}, votes_as_promised);
}

void lease_safety::advance_ballot() {
    if (granting() == grant_state::claimed) {
        grant_.try_to_accept();
        if (granting() == grant_state::accepted) {
            succession_.note_acceptance(grant_.value());
        }
    } else if (!grant_.is_acceptance_confirmed()) {
        return;
    } else if (!is_going_on()) {
        grant_.put_in_force(now_ns(), lease_event::grant_obtained);
    } else if (grant_.value().ring == ring()) {
        grant_.put_in_force(former_.get()->granted_at_ns, lease_event::grant_continued);
        former_.forget();
    }
}

void lease_safety::abandon(lease_event why) {
    if (granting() != grant_state::none) {
        end_grant(grant_state::none, why);
    }
}

void lease_safety::revoke(const membership_id& successor) {
    if (grant_.is_in_force()) {
        end_grant(grant_state::revoked, lease_event::grant_revoked);
        grant_.name_successor(successor);
    }
}

void lease_safety::name_successor(const membership_id& successor) {
    if (granting() == grant_state::revoked) {
        grant_.name_successor(successor);
        note_news();
    }
}

bool lease_safety::may_join(slot_index slot) const noexcept {
    const quorum_block* const block = others_[slot].newest();
    const bool is_open = block != nullptr && (block->granting == grant_state::claimed ||
                                              block->granting == grant_state::accepted ||
                                              block->granting == grant_state::granted);
    if (slot == options().slot || !is_open || block->value.epoch <= joined_number()) {
        return false;
    }
    if (block->value.epoch < grant_.accepted()) {
        return false;  // other nodes may still vote under that grant of our previous incarnation
    }
    if (grant_.is_in_force()) {
        // Another node in our membership may take over as holder. A ballot for another membership
        // must wait until we release our grant.
        return block->value.ring == grant_.value().ring;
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
    const quorum_block& block = *others_[slot].newest();
    promises_.join({block.value.epoch, block.incarnation}, block.value.ring);
    note_news();
}

// --- The vote.

bool lease_safety::may_have_vote_outside(const membership_id& ring) const noexcept {
    // A Corosync that hangs in a full membership is quorate there with or without the vote. When it
    // goes on, we answer in its next sync phase.
    const bool adds_nothing = corosync_.hangs() && corosync_.is_full();
    return !adds_nothing && standing_.may_count_outside(ring);
}

// A vote by count gives a majority only the quorum that it has without a device.
bool lease_safety::rests() const noexcept {
    return takes_part_ && chain_.is_sick() && !vote_.is_valid() && !grant_.is_ballot() &&
           !grant_.is_in_force() && (basis() == vote_basis::count || !may_have_vote_outside({}));
}

vote_state lease_safety::disk_vote() const noexcept {
    return order().vote == vote_state::yes && !vote_.is_valid() ? vote_state::no : order().vote;
}

vote_basis lease_safety::basis() const noexcept {
    if (has_ended_ || !ring().known() || is_barred()) {
        return vote_basis::none;
    }
    if (vote_.is_valid()) {
        return vote_basis::grant;
    }
    if (voters().wins_by_count(corosync_.members())) {
        return vote_basis::count;
    }
    return word_.replaces_grant() ? vote_basis::word : vote_basis::none;
}

void lease_safety::extend_vote() {
    if (!ring().known() || !takes_part_ || !agreement_.may_vote() || is_barred()) {
        return;
    }
    if (grant_.is_in_force() && grant_.value().ring == ring()) {
        vote_.take(grant_.value().epoch, ring(), chain_.end_ns());
    }
    for (slot_index slot = 0; slot < options().slots; ++slot) {
        const std::uint64_t until_ns =
            slot == options().slot ? 0 : vote_.offered_by(others_[slot], ring());
        const quorum_block* const block = others_[slot].newest();
        if (until_ns != 0 && vote_.take(block->value.epoch, ring(), until_ns) &&
            block->value.epoch > joined_number()) {
            abandon(lease_event::ballot_lost);
            promises_.join({block->value.epoch, block->incarnation}, ring());
        }
    }
    vote_.carry_on(ring());
}

void lease_safety::order_vote(bool waits) {
    const bool may_vote = !has_ended_ && ring().known() && !is_barred();
    const bool may_wait = now_ns() < silent_until_ns_ || (waits && now_ns() < answer_by_ns_);
    vote_state wanted = vote_state::no;
    if (basis() == vote_basis::grant) {
        wanted = vote_state::yes;
        silent_until_ns_ = 0;
        agreement_.note_vote();
    } else if (basis() != vote_basis::none) {
        wanted = vote_state::yes;
    } else if (may_vote && may_wait) {
        wanted = vote_state::undecided;
    } else if (may_vote && answer_by_ns_ != 0 && now_ns() >= answer_by_ns_) {
        context_.events.push_back(lease_event::said_no_in_time);
    }
    if (wanted != vote_state::undecided) {
        // Our vote ends Corosync's sync phase, so there is no deadline any more.
        answer_by_ns_ = 0;
    }
    if (wanted == vote_state::undecided && answer_by_ns_ != 0) {
        standing_.hold_up_sync();
    }
    // A vote without a grant expires too, in case this thread hangs.
    const bool needs_grant =
        !voters().wins_by_count(corosync_.members()) && !word_.replaces_grant();
    const std::uint64_t renewed_ns = now_ns() - now_ns() % times().interval_ns;
    standing_.give(wanted, corosync_.reported(),
                   needs_grant ? vote_.end_ns() : renewed_ns + times().drop_ns);
    if (rests() != block_.is_resting) {
        note_news();
    }
}

// --- The grant of our previous incarnation, and ours for the next.

std::optional<kept_grant> lease_safety::kept() const {
    if (former_.get() != nullptr && !takes_part_) {
        // We have not written a block yet, so the stored grant is still valid.
        return *former_.get();
    }
    const std::uint64_t epoch = grant_.value().epoch;
    const bool is_last = joined_number() == epoch && others_.highest_number() <= epoch &&
                         promises_.refused_below() <= epoch;
    if (!takes_part_ || !grant_.is_in_force() || !is_last || change_.is_under_way() ||
        word_.holds()) {
        return std::nullopt;
    }
    kept_grant kept{options().incarnation,  block_.sequence,
                    promises_.joined(),     promises_.refused_below(),
                    grant_.value(),         grant_.granted_at_ns(),
                    agreement_.statement(), {}};
    for (slot_index slot = 0; slot < options().slots; ++slot) {
        // After a crash of this daemon, an active node can take over as holder. If our next
        // incarnation continued the grant, it would only delay that.
        const neighbour& other = others_[slot];
        if (slot != options().slot && other.newest_base_ns() != 0 && !other.has_left() &&
            now_ns() < other.sighted_ns() + take_ns(slot)) {
            return std::nullopt;
        }
        kept.heard[slot] = other.heard();
    }
    return kept;
}

bool lease_safety::may_go_on() const noexcept {
    return agreement_.may_write() && former_.may_go_on(agreement_.statement());
}

// Other nodes may still vote under a grant of our previous incarnation. The block with its
// acceptance was on a majority of the volumes, so we have read its number unless our slot is torn.
void lease_safety::recall_acceptance() {
    if (!others_[options().slot].is_readable(majority())) {
        grant_.set_accepted(format::ballot_number_max);
    }
}

// Continues the grant as if all nodes had joined a ballot for it: the grant comes into force once
// our first block that contains it is confirmed. The reads that confirm this block also show
// whether other nodes have written since the crash.
void lease_safety::go_on(const kept_grant& former) {
    promises_ = {};
    promises_.join(former.joined, former.value.ring);
    promises_.refuse_below(former.refused_below);
    grant_.accept(former.value);
    silent_until_ns_ = now_ns() + times().drop_ns;
}

void lease_safety::give_up_former() {
    if (is_going_on() && granting() == grant_state::accepted) {
        abandon(lease_event::grant_lost);
    }
    former_.forget();
}

// --- Publishing.

void lease_safety::make_block(std::uint32_t score, format::heuristics_result heuristics) {
    chain_.add(block_, others_.all());
    grant_.publish(block_);
    block_.state = state_;
    block_.starting_ms = static_cast<std::uint32_t>(
        state_ == quorum_state::starting ? (quarantine_end_ns_ - now_ns()) / 1'000'000 : 0);
    block_.volumes = agreement_.statement();
    block_.statement.digest = block_.volumes.digest;
    block_.ready = !chain_.is_sick();
    block_.is_resting = rests();
    if (block_.is_resting) {
        vote_.rest();
    }
    block_.record = succession_.record();
    block_.linger_ms = static_cast<std::uint32_t>(
        (chain_.is_lone() ? lone_linger : linger)(options().times).count());
    block_.score = score;
    block_.heuristics = heuristics;
    block_.ring = ring();
    block_.ring_members = corosync_.members();
    // Only a "yes" expires by itself if this thread hangs (poll_plan::patience_end_ns()).
    const bool is_full = corosync_.is_full() && order().vote == vote_state::yes;
    block_.brief_take_ms =
        is_full ? static_cast<std::uint32_t>(times().brief_take_ns / 1'000'000) : 0;
    block_.joined = promises_.joined();
    block_.vote = disk_vote();
    block_.vote_epoch = block_.vote == vote_state::yes ? vote_.epoch() : 0;
    block_.clock_ns = now_ns();
    block_.has_test_record = (usable_features(block_.statement.features, *this, now_ns()) &
                              format::bit_of(format::node_feature::test)) != 0;
    context_.has_news = false;
}

std::vector<lease_event> lease_safety::take_events() { return std::exchange(context_.events, {}); }

}  // namespace diskhb::quorumd
