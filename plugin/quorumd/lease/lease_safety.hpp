// SPDX-License-Identifier: BSD-3-Clause
// The part of the lease that guarantees that no two partitions vote at the same time. Tracks what
// this node knows about the other nodes, what it has promised, its ballot and grant, and how long
// its vote may count (doc/design/quorum.md). No I/O; not thread-safe.
//
// No sequence of calls can give the vote to more than one partition: a call that would be unsafe is
// refused. lease_policy decides which node requests a grant, joins a ballot, hands over its grant
// or waits, and when. It only gets a const reference to this class.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "plugin/quorumd/lease/clock_witness.hpp"
#include "plugin/quorumd/lease/lease_types.hpp"
#include "plugin/quorumd/lease/majority.hpp"
#include "plugin/quorumd/lease/neighbour.hpp"
#include "plugin/quorumd/lease/own_blocks.hpp"
#include "plugin/quorumd/lease/volume_agreement.hpp"

namespace diskhb::quorumd {

// The lease's timeouts in nanoseconds, and values derived from them.
struct lease_times {
    explicit lease_times(const timings& times) noexcept;
    std::uint64_t interval_ns, drop_ns, take_ns, settle_ns, margin_ns, answer_ns;
    // Maximum time until a votequorum message has gone around the token ring, or the membership has
    // changed.
    std::uint64_t message_ns;
    // How long votequorum may continue to count a vote after the vote has expired, if the last poll
    // included it.
    std::uint64_t poll_ns;
    std::uint64_t device_timeout_ns;
};

struct lease_counters {
    std::uint64_t blocks_disappeared = 0;  // our blocks that a volume no longer returns
    std::uint64_t clock_standstills = 0;   // number of times our clock was stopped
    std::uint64_t grants_overruled = 0;    // our grants and votes ended by a later grant
};

class lease_safety {
  public:
    explicit lease_safety(const lease_options& options);
    lease_safety(const lease_safety&) = delete;
    lease_safety& operator=(const lease_safety&) = delete;
    lease_safety& operator=(lease_safety&&) = default;

    // --- State.
    const lease_options& options() const noexcept { return options_; }
    const lease_times& times() const noexcept { return times_; }
    const volume_majority& majority() const noexcept { return majority_; }
    const volume_agreement& volumes() const noexcept { return agreement_; }
    volume_mask volumes_in_use() const noexcept { return majority_.volumes() | prepared_; }
    const slot_set& change_waits_for() const noexcept { return change_waits_for_; }
    std::uint64_t now_ns() const noexcept { return now_ns_; }
    std::uint64_t started_ns() const noexcept { return started_ns_; }
    format::quorum_state state() const noexcept { return state_; }
    const neighbour& seen(slot_index slot) const noexcept { return neighbours_[slot]; }
    const format::quorum_block& block() const noexcept { return block_; }
    std::uint64_t confirmed_sequence() const noexcept { return own_.confirmed_sequence(); }
    // When our newest confirmed block expires (`drop` after its creation); 0 if there is none.
    std::uint64_t chain_end_ns() const noexcept;
    bool is_ready() const noexcept { return now_ns_ < chain_end_ns(); }
    const membership_id& ring() const noexcept { return ring_; }
    const membership_id& last_ring() const noexcept { return last_ring_; }
    const slot_set& ring_members() const noexcept { return ring_members_; }
    std::uint64_t ring_since_ns() const noexcept { return ring_since_ns_; }
    // The epoch of the newest grant known when the membership changed.
    std::uint64_t epoch_at_change() const noexcept { return epoch_at_change_; }
    std::uint64_t joined_number() const noexcept { return joined_.number; }
    format::grant_state granting() const noexcept { return granting_; }
    const format::grant& value() const noexcept { return value_; }
    const membership_id& successor() const noexcept { return successor_; }
    // Ballots and grants of this node that have ended: how many, when the last one ended, and the
    // grant state after that.
    std::uint64_t endings() const noexcept { return endings_; }
    std::uint64_t ended_ns() const noexcept { return ended_ns_; }
    format::grant_state ended_as() const noexcept { return ended_as_; }
    const vote_order& order() const noexcept { return vote_; }
    std::uint64_t vote_end_ns() const noexcept { return vote_end_ns_; }
    // Whether votequorum may still be counting a vote of ours, or of our previous incarnation, in a
    // membership other than `ring`; if `ring` is unknown, in any membership.
    bool may_have_vote_outside(const membership_id& ring) const noexcept;
    // How long the node in `slot` must be silent before we can be sure that none of its votes
    // counts any longer.
    std::uint64_t take_ns(slot_index slot) const noexcept;
    // Whether we could start a ballot now.
    bool may_ballot() const noexcept;
    // Whether we could join the open ballot of the node in `slot` now.
    bool may_join(slot_index slot) const noexcept;
    const lease_counters& counters() const noexcept { return counters_; }
    // The next time at which a vote, a grant or a waiting period ends; never_ns if there is none.
    std::uint64_t next_end_ns() const noexcept;

    // --- Events. `now_ns` is the time passed to lease::step() and must never go backwards.

    // Call this function first in each step: it ends votes and grants that have expired, before the
    // input of the step can extend them.
    void pass_time(std::uint64_t now_ns);
    // Call when it is certain that no other daemon is writing to our slot. From then on, this node
    // creates blocks. was_clean: the last block of the previous incarnation has the state
    // `stopped`. Otherwise, the vote of that incarnation may still count.
    void begin(bool was_clean);
    // Replaces the timeouts with longer ones, and publishes them in the next block.
    void raise_times(const timings& times);
    // Leaves the state `starting` once `take` has passed since startup: after that time, no ballot
    // or grant of a previous incarnation can still count, and we may start a ballot.
    void end_quarantine();
    // Processes the table that a read of a volume has returned. Returns false if the volume is not
    // one of ours; the caller must then ignore the data.
    bool show(const volume_was_read& done);
    void count_devices(const devices_were_counted& devices);
    // Compares our volumes with those reported by other nodes, and ends our
    // vote and grant if they differ.
    void judge_volumes();
    void change_ring(const ring_has_changed& change);
    void see_early_ring(const membership_id& ring);

    void poll_was_accepted(std::uint64_t generation);
    void withdrawal_took_effect(const quorumd::withdrawal_took_effect& proof);
    // lease_change.cpp: changing from one set of volumes to another. begin_change() returns the
    // indices of the added volumes.
    std::vector<unsigned> begin_change(volume_mask new_volumes);
    void finish_change();
    void take_back_change();
    void advance_change();
    // Ends our vote and grant; blocks created from then on claim neither.
    void stop();
    // If none of our votes can still count, publishes the state `stopped` in the next block and
    // returns true.
    bool leave();
    // Ends our vote and grant for good. Call when another daemon is writing to our slot.
    void give_up();
    // The next two functions advance our ballot and extend our vote, as far as the data read so far
    // allows.
    void advance_ballot();
    void extend_vote();

    // --- Requests from lease_policy. Unsafe requests are refused.
    void start_ballot();
    void join(slot_index slot);
    // Ends our ballot or grant.
    void abandon(lease_event why);
    // Releases our grant. `successor`: the membership that should get the next grant; may be
    // unknown.
    void revoke(const membership_id& successor);
    void name_successor(const membership_id& successor);
    // Ends our vote. Until resume_vote(), we do not vote under an epoch below `below_epoch`. This
    // is not a promise: no block shows it, so no holder would know that it has to outbid that
    // epoch.
    void withdraw_vote(std::uint64_t below_epoch);
    void resume_vote() noexcept { withheld_below_ = 0; }
    // Sets the vote to report to votequorum: `yes` while we may vote, `undecided` while the answer
    // can wait, otherwise `no`. `waits`: whether lease_policy wants Corosync's sync phase to wait.
    void order_vote(bool waits);

    // --- Publishing.
    bool has_news() const noexcept { return has_news_; }
    void note_news() noexcept { has_news_ = true; }
    // Creates the next block, which block() returns from then on.
    void make_block(std::uint32_t score, format::heuristics_result heuristics);
    // What the next incarnation of this daemon needs to continue our grant; must be stored before
    // the next block is written. nullopt if there is no grant, or none that may be continued.
    std::optional<kept_grant> kept() const;
    // Whether the grant of our previous incarnation may be continued,
    // according to the data read so far.
    bool may_go_on() const noexcept;

    // The events since the last call.
    std::vector<lease_event> take_events();

  private:
    // lease_safety.cpp
    void defer(std::uint64_t missed_ns);
    std::uint64_t hear_clock(slot_index slot);
    void look_at_own_slot(const volume_was_read& done);
    void confine_vote_to(const membership_id& ring);
    void confirm();
    void start_over();
    void add_event(lease_event event) { events_.push_back(event); }

    // lease_change.cpp
    void become_joint();
    void begin_leaving();
    void catch_up();
    void finish_leaving();
    void give_up_leaving();
    std::optional<volume_direction> followed_direction() const noexcept;
    bool is_beyond(slot_index slot, volume_direction towards) const noexcept;
    bool is_opposed() const noexcept;

    // lease_former.cpp: the grant of our previous incarnation.
    void recall_acceptance();
    void go_on();
    void give_up_former();
    void compare_with_former(const volume_was_read& done);
    bool was_heard(slot_index slot, const sighting& shown) const noexcept;
    bool is_at_work(slot_index slot) const noexcept;
    bool is_going_on() const noexcept { return former_.has_value() && takes_part_; }

    // lease_ballot.cpp
    void lapse();
    std::uint64_t last_number() const noexcept;
    void promise(const format::ballot& ballot, const membership_id& ring);
    void end_grant(format::grant_state left, lease_event why);
    void yield_to_later_grants(std::span<const sighting> table);
    void yield_to(const format::quorum_block& block);
    bool is_out(slot_index slot) const noexcept;
    bool has_joined(slot_index slot) const noexcept;
    bool is_gone(slot_index slot) const noexcept;
    bool is_silent(slot_index slot) const noexcept;
    bool needs_no_leave_of(slot_index slot) const noexcept;
    std::uint64_t unchanged_since_ballot_ns(slot_index slot) const noexcept {
        return unchanged_since_ns(slot, ballot_known_ns_);
    }
    std::uint64_t unchanged_since_ns(
        slot_index slot, const std::array<std::uint64_t, volumes_max>& known_ns) const noexcept;

    // lease_vote.cpp
    std::uint64_t vote_end_under(slot_index holder) const noexcept;

    lease_options options_;
    lease_times times_;
    volume_majority majority_;
    std::uint64_t now_ns_ = 0;
    std::vector<lease_event> events_;
    bool has_news_ = false;  // the next block is due immediately

    volume_agreement agreement_;

    // Volume changes.
    volume_mask prepared_ = 0;  // the next set of volumes, until the joint phase begins; 0 if none
    bool is_to_finish_ = false;
    bool is_to_take_back_ = false;
    // Sequence of our first block in the leaving phase of a volume change; 0 if none.
    std::uint64_t leaving_sequence_ = 0;
    // Per volume: reads issued from this time on cannot return data from before our first block in
    // the leaving phase; 0 if that block has not been read back from the volume.
    std::array<std::uint64_t, volumes_max> leaving_known_ns_{};
    // Per volume: 1 once a read that was issued after leaving_known_ns_ has completed.
    std::array<std::uint64_t, volumes_max> leaving_read_{};
    slot_set change_waits_for_;

    // The blocks of other nodes, and our own.
    std::vector<neighbour> neighbours_;
    std::vector<clock_witness> witnesses_;  // one per slot
    own_blocks own_;
    // Per volume: when our slot became unreadable; 0 if the last read could decode the slot.
    std::array<std::uint64_t, volumes_max> torn_since_ns_{};
    format::quorum_block block_;
    echoes published_echoes_;
    std::uint64_t chain_ns_ = 0;  // creation time of our newest confirmed block; 0 if none
    // Start of the current series of confirmed blocks without a gap longer than `drop`.
    std::uint64_t chain_since_ns_ = 0;
    // Per volume: reads issued from this time on cannot return data from before our ballot; 0 if
    // our ballot has not been read back from the volume.
    std::array<std::uint64_t, volumes_max> ballot_known_ns_{};

    // The following members describe our incarnation. Those whose names begin with `former`
    // describe the previous one.
    format::quorum_state state_ = format::quorum_state::starting;
    bool takes_part_ = false;  // true between begin() and stop()
    std::uint64_t started_ns_ = 0;
    std::uint64_t quarantine_end_ns_ = 0;
    // The stored grant of the previous incarnation; unset once we have continued it or given it up.
    std::optional<kept_grant> former_;
    // Per volume: 1 if the volume has returned a block of the previous incarnation.
    std::array<std::uint64_t, volumes_max> former_shown_{};
    // Until this time we do not poll votequorum, so that the last poll of the previous incarnation
    // remains in force. 0 if we need not wait.
    std::uint64_t silent_until_ns_ = 0;

    // The membership, as reported by Corosync.
    membership_id ring_;
    slot_set ring_members_;
    membership_id last_ring_;
    std::uint64_t ring_since_ns_ = 0;
    // The deadline for our vote in Corosync's sync phase; 0 if Corosync is not waiting for it.
    std::uint64_t answer_by_ns_ = 0;
    std::uint64_t epoch_at_change_ = 0;

    // The ballot and the grant.
    format::ballot joined_;
    membership_id joined_ring_;
    // Our last ballot that was accepted. Until quarantine_end_ns_, it may be that of a previous
    // incarnation, or ballot_number_max if that one is unknown.
    std::uint64_t accepted_ = 0;
    std::uint64_t highest_number_ = 0;  // the highest ballot number seen
    format::grant_state granting_ = format::grant_state::none;
    format::grant value_;
    std::uint64_t renewal_ = 0;
    std::uint64_t granted_at_ns_ = 0;
    std::uint64_t ballot_sequence_ = 0;  // sequence of our first block with our ballot
    // Sequence of our first block with the grant state `accepted`.
    std::uint64_t acceptance_sequence_ = 0;
    // Epoch of our vote at the start of our ballot, if this vote makes the consent of some nodes
    // unnecessary (see needs_no_leave_of()); 0 otherwise.
    std::uint64_t exempting_epoch_ = 0;
    membership_id successor_;
    std::uint64_t endings_ = 0;
    std::uint64_t ended_ns_ = 0;
    format::grant_state ended_as_ = format::grant_state::none;

    // The vote.
    vote_order vote_;
    std::uint64_t vote_epoch_ = 0;
    std::uint64_t vote_end_ns_ = 0;     // we may vote in ring_ until this time
    std::uint64_t refused_below_ = 0;   // we must not vote under an epoch below this
    std::uint64_t withheld_below_ = 0;  // see withdraw_vote()
    membership_id
        standing_ring_;  // the membership in which our vote may still count; any, if unknown
    // Our vote may count in standing_ring_ until this time; 0: no vote.
    std::uint64_t standing_end_ns_ = 0;
    // When votequorum first and last accepted a poll with our current "yes" vote.
    std::uint64_t yes_since_ns_ = 0;
    std::uint64_t yes_accepted_ns_ = 0;
    std::uint64_t withdrawn_ = 0;  // generation of the last "no" votequorum accepted; 0 if none
    lease_counters counters_;
};

}  // namespace diskhb::quorumd
