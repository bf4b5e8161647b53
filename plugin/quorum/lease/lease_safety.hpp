// SPDX-License-Identifier: BSD-3-Clause
// The part of the lease that guarantees that no two partitions vote at the same time
// (doc/design/quorum.md). Each of its members holds one rule; this class connects them, and follows
// the life of the daemon. No I/O; not thread-safe.
//
// No sequence of calls can give the vote to more than one partition: a call that would be unsafe is
// refused. lease_policy decides which node requests a grant, joins a ballot, hands over its grant
// or waits, and when. It only gets a const reference to this class.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "plugin/quorum/lease/corosync_view.hpp"
#include "plugin/quorum/lease/former_grant.hpp"
#include "plugin/quorum/lease/override_word.hpp"
#include "plugin/quorum/lease/own_grant.hpp"
#include "plugin/quorum/lease/standing_vote.hpp"
#include "plugin/quorum/lease/succession.hpp"
#include "plugin/quorum/lease/volume_change.hpp"

namespace diskhb::quorumd {

class lease_safety {
  public:
    explicit lease_safety(const lease_options& options);
    lease_safety(const lease_safety&) = delete;
    lease_safety& operator=(const lease_safety&) = delete;

    // --- State.
    const lease_options& options() const noexcept { return context_.options; }
    const lease_times& times() const noexcept { return context_.times; }
    const volume_majority& majority() const noexcept { return context_.majority; }
    const volume_agreement& volumes() const noexcept { return agreement_; }
    const volume_change& change() const noexcept { return change_; }
    const block_chain& chain() const noexcept { return chain_; }
    const corosync_view& corosync() const noexcept { return corosync_; }
    const own_grant& grant() const noexcept { return grant_; }
    const vote_right& vote() const noexcept { return vote_; }
    const electorate& voters() const noexcept { return context_.voters; }
    const format::quorum_record& record() const noexcept { return succession_.record(); }
    // The nodes that ran last, if our membership has none of them.
    slot_set awaited() const noexcept {
        return ring().known() && !word_.holds()
                   ? succession_.awaited_by(present_in(ring(), corosync_.members()))
                   : slot_set{};
    }
    const override_word& word() const noexcept { return word_; }
    vote_basis basis() const noexcept;
    // Like order(), but "yes" only under a grant.
    format::vote_state disk_vote() const noexcept;
    // Whether count and succession allow a grant for these members, and for ours.
    bool may_win(const membership_id& ring, const slot_set& members) const noexcept;
    bool may_we_win() const noexcept;
    // Whether ballots need not wait for us (doc/design/quorum.md, "A node with slow storage").
    bool rests() const noexcept;
    std::uint64_t now_ns() const noexcept { return context_.now_ns; }
    std::uint64_t started_ns() const noexcept { return started_ns_; }
    format::quorum_state state() const noexcept { return state_; }
    const neighbour& seen(slot_index slot) const noexcept { return others_[slot]; }
    const format::quorum_block& block() const noexcept { return block_; }
    bool is_ready() const noexcept { return chain_.holds(); }
    membership_id ring() const noexcept { return corosync_.ring(); }
    // The epoch of the newest grant known when the membership changed.
    std::uint64_t epoch_at_change() const noexcept { return epoch_at_change_; }
    std::uint64_t joined_number() const noexcept { return promises_.joined().number; }
    format::grant_state granting() const noexcept { return grant_.state(); }
    const vote_order& order() const noexcept { return standing_.order(); }
    // Whether votequorum may still be counting a vote of ours, or of our previous incarnation, in a
    // membership other than `ring`; if `ring` is unknown, in any membership.
    bool may_have_vote_outside(const membership_id& ring) const noexcept;
    // How long the node in `slot` must be silent before we can be sure that none of its votes
    // counts any longer.
    std::uint64_t take_ns(slot_index slot) const noexcept { return others_.take_ns(slot); }
    // Whether Corosync's sync phase waits for us.
    bool is_answer_due() const noexcept { return answer_by_ns_ != 0; }
    // Whether we could start a ballot now.
    bool may_ballot() const noexcept;
    // Whether we could join the open ballot of the node in `slot` now.
    bool may_join(slot_index slot) const noexcept;
    const lease_counters& counters() const noexcept { return context_.counters; }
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
    void count_devices(const devices_were_counted& devices) { agreement_.count_devices(devices); }
    // A vote by count or by word may have begun while the nodes had only placeholders.
    void name_slots(const format::slot_map& before, const format::slot_map& slots);
    // Compares our volumes with those reported by other nodes, and ends our
    // vote and grant if they differ.
    void judge_volumes();
    // Applies count, succession and the administrator's word to our membership.
    void judge_members();
    void count_nodes(const electorate& voters) noexcept { context_.voters = voters; }
    void take_word() { word_.give(corosync_.reported_members(), !chain_.is_sick()); }
    void change_ring(const ring_has_changed& change);
    void see_early_ring(const membership_id& ring);
    void count_votes(const votes_were_counted& votes);
    void check_corosync(const corosync_was_checked& checked);
    void begin_gather(const gather_has_begun& gather) { corosync_.begin_gather(gather); }
    void poll_was_accepted(std::uint64_t generation);
    void withdrawal_took_effect(const quorumd::withdrawal_took_effect& proof);
    // Changing from one set of volumes to another. begin_change() returns the indices of the added
    // volumes.
    std::vector<unsigned> begin_change(volume_mask new_volumes);
    void finish_change() { change_.finish(); }
    void take_back_change() { change_.take_back(); }
    void advance_change(volume_mask read_back) {
        change_.advance(takes_part_, grant_.is_ballot(), read_back);
    }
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
    // See vote_right::withhold_below().
    void withdraw_vote(std::uint64_t below_epoch) noexcept { vote_.withhold_below(below_epoch); }
    void resume_vote() noexcept { vote_.resume(); }
    // Sets the vote to report to votequorum: `yes` while we may vote, `undecided` while the answer
    // can wait, otherwise `no`. `waits`: whether lease_policy wants Corosync's sync phase to wait.
    void order_vote(bool waits);

    // --- Publishing.
    bool has_news() const noexcept { return context_.has_news; }
    void note_news() noexcept { context_.has_news = true; }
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
    slot_set present_in(const membership_id& ring, const slot_set& members) const noexcept;
    bool is_barred() const noexcept;
    void speak_for_ring();
    void follow_chain();
    void lapse();
    void end_grant(format::grant_state left, lease_event why);
    void yield_to_later_grants(std::span<const sighting> table);
    void yield_to(const format::quorum_block& block);
    std::uint64_t last_number() const noexcept;
    void recall_acceptance();
    void go_on(const kept_grant& former);
    void give_up_former();
    bool is_going_on() const noexcept { return former_.get() != nullptr && takes_part_; }

    lease_context context_;
    block_chain chain_{context_};
    neighbourhood others_{context_};
    corosync_view corosync_{context_};
    volume_agreement agreement_;
    volume_change change_{context_, chain_, others_, agreement_};
    promise_book promises_;
    vote_right vote_{context_, chain_, promises_};
    standing_vote standing_{context_};
    own_grant grant_{context_, chain_, others_, vote_};
    former_grant former_{context_, chain_};
    succession succession_{context_, others_};
    override_word word_{context_, others_};

    format::quorum_block block_;
    format::quorum_state state_ = format::quorum_state::starting;
    bool takes_part_ = false;  // true between begin() and stop()
    bool is_barred_ = false;
    bool has_ended_ = false;  // true after stop() or give_up()
    std::uint64_t started_ns_ = 0;
    std::uint64_t quarantine_end_ns_ = 0;
    // Until this time we do not poll votequorum, so that the last poll of the previous incarnation
    // remains in force. 0 if we need not wait.
    std::uint64_t silent_until_ns_ = 0;
    // The deadline for our vote in Corosync's sync phase; 0 if Corosync is not waiting for it.
    std::uint64_t answer_by_ns_ = 0;
    std::uint64_t epoch_at_change_ = 0;
};

}  // namespace diskhb::quorumd
