// SPDX-License-Identifier: BSD-3-Clause
// The rules of lease_safety one by one: what it refuses, whatever lease_policy requests. The test
// has one node, one in-memory volume, and hand-made blocks of other nodes.
#include <gtest/gtest.h>

#include <array>
#include <optional>

#include "plugin/quorum/lease/lease_safety.hpp"

namespace diskhb::quorumd::lease_safety_tests {
namespace {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::vote_state;

constexpr std::uint64_t ms = 1'000'000;
constexpr slot_index slots = 3;
constexpr slot_index own = 0;
constexpr slot_index other = 1;
constexpr membership_id own_ring{1, 10};
constexpr membership_id other_ring{2, 20};

slot_set only(slot_index slot) {
    slot_set set;
    set.set(slot);
    return set;
}

class lease_safety_test : public testing::Test {
  protected:
    void start(bool was_clean, bool has_old_vote = false) {
        lease_options options;
        options.slot = own;
        options.node_id = options.slot + 1U;
        options.slots = slots;
        options.incarnation = 1000 + starts_++;
        options.times = times_;
        lease_.emplace(options);
        pass(milliseconds(0));
        read();
        lease_->change_ring({own_ring, only(own), has_old_vote});
        lease_->begin(was_clean);
    }
    void pass(milliseconds duration) {
        now_ns_ += static_cast<std::uint64_t>(duration.count()) * ms;
        lease_->pass_time(now_ns_);
    }
    void write() {
        lease_->make_block(1, format::heuristics_result::off);
        blocks_[own] = lease_->block();
    }
    void read() {
        const std::uint64_t issued_ns = now_ns_;
        pass(milliseconds(5));
        std::array<sighting, slots> table;
        for (slot_index slot = 0; slot < slots; ++slot) {
            const auto& block = blocks_[slot];
            if (block) {
                table[slot] = {
                    sighting::kind::intact, {block->incarnation, block->sequence}, &*block};
            }
        }
        if (is_own_slot_torn_) {
            table[own] = {sighting::kind::unreadable, {}, nullptr};
        }
        lease_->show({0, issued_ns, table, {}});
    }
    // Every 50 ms, writes a block if `writes` is set, and then reads the blocks of all nodes.
    void live(milliseconds duration, bool writes = true) {
        for (milliseconds passed(0); passed < duration; passed += milliseconds(50)) {
            if (writes) {
                write();
            }
            read();
            pass(milliseconds(45));
            lease_->advance_ballot();
            lease_->extend_vote();
            lease_->order_vote(false);
        }
    }
    // The other slots are empty, so the ballot takes little longer than `margin`.
    void obtain_vote() {
        start(true);
        live(milliseconds(100));
        lease_->start_ballot();
        live(2 * times_.margin + milliseconds(500));
        ASSERT_EQ(lease_->order().vote, vote_state::yes);
        lease_->poll_was_accepted(lease_->order().generation);
    }
    // Returns for how long the lease stays undecided if lease_policy wants it to wait.
    milliseconds stay_undecided() {
        milliseconds waited(0);
        for (lease_->order_vote(true);
             lease_->order().vote == vote_state::undecided && waited < times_.sync_timeout;
             lease_->order_vote(true)) {
            pass(milliseconds(100));
            waited += milliseconds(100);
        }
        return waited;
    }
    void say_no() {
        lease_->order_vote(false);
        ASSERT_EQ(lease_->order().vote, vote_state::no);
        lease_->poll_was_accepted(lease_->order().generation);
    }
    quorum_block& write_other(grant_state granting) {
        const std::uint64_t number = format::next_ballot(lease_->joined_number(), other);
        quorum_block& block = blocks_[other].emplace();
        block.node_id = other + 1U;
        block.incarnation = 7;
        block.sequence = 1;
        block.state = quorum_state::running;
        block.ring = other_ring;
        block.ring_members = only(other);
        if (granting != grant_state::none) {
            block.joined = {number, 7};
            block.granting = granting;
            block.value = {number, other_ring, only(other)};
        }
        return block;
    }
    // The other node renews a grant for `ring`, and acknowledges our block `heard`.
    void renew_grant(const membership_id& ring, const format::quorum_echo& heard) {
        quorum_block& block = write_other(grant_state::granted);
        block.ring = block.value.ring = ring;
        block.value.members.set(own);
        read();
        ++block.sequence;
        block.echoes[own] = heard;
        read();
        lease_->extend_vote();
    }
    format::quorum_echo last_block() const {
        return {lease_->block().incarnation, lease_->block().sequence};
    }
    void vote_under_other() {
        start(true);
        live(milliseconds(100));
        renew_grant(own_ring, last_block());
        ASSERT_TRUE(lease_->vote().is_valid());
    }

    const timings times_ = complete(timings{});
    std::optional<lease_safety> lease_;
    unsigned starts_ = 0;
    bool is_own_slot_torn_ = false;
    std::array<std::optional<quorum_block>, slots> blocks_;

  private:
    std::uint64_t now_ns_ = 1000 * ms;
};

TEST_F(lease_safety_test, does_not_announce_a_stop_while_its_vote_stands) {
    obtain_vote();
    lease_->stop();
    EXPECT_FALSE(lease_->leave());
}

TEST_F(lease_safety_test, assumes_a_withdrawn_vote_stands_until_votequorum_drops_it) {
    obtain_vote();
    lease_->stop();
    say_no();
    EXPECT_TRUE(lease_->may_have_vote_outside(other_ring));
    EXPECT_FALSE(lease_->leave());
    lease_->withdrawal_took_effect({lease_->order().generation, true});
    EXPECT_FALSE(lease_->may_have_vote_outside(other_ring));
    EXPECT_TRUE(lease_->leave());
}

TEST_F(lease_safety_test, assumes_a_vote_of_the_previous_incarnation_stands) {
    start(false);
    lease_->stop();
    EXPECT_FALSE(lease_->leave());
    live(slewed(times_.device_timeout + times_.detection) + times_.margin - milliseconds(100));
    EXPECT_FALSE(lease_->leave());
    live(milliseconds(100));
    EXPECT_TRUE(lease_->leave());
}

TEST_F(lease_safety_test, assumes_the_previous_incarnation_has_voted_in_the_first_membership) {
    start(false);
    write_other(grant_state::claimed);
    read();
    EXPECT_FALSE(lease_->may_join(other));
    lease_->change_ring({{1, 11}, only(own), true});
    EXPECT_FALSE(lease_->may_join(other));  // the sync phase keeps the old quorum
    lease_->change_ring({{1, 12}, only(own), false});
    EXPECT_TRUE(lease_->may_join(other));
}

TEST_F(lease_safety_test, votes_again_if_it_has_withdrawn_for_a_ballot_that_it_never_joined) {
    obtain_vote();
    lease_->withdraw_vote(lease_->joined_number() + 1);
    live(milliseconds(500));
    EXPECT_EQ(lease_->order().vote, vote_state::no);
    lease_->resume_vote();
    live(milliseconds(100));
    EXPECT_EQ(lease_->order().vote, vote_state::yes);
}

TEST_F(lease_safety_test, keeps_its_vote_standing_after_an_outdated_early_ring) {
    obtain_vote();
    lease_->see_early_ring({1, 9});
    EXPECT_TRUE(lease_->may_have_vote_outside(other_ring));
}

// The other node has not read the grant, and a third node may have just voted under it.
TEST_F(lease_safety_test, joins_no_ballot_below_the_grant_of_a_previous_incarnation) {
    obtain_vote();
    lease_->start_ballot();
    live(2 * times_.margin + milliseconds(500));
    start(true);
    write();
    start(true);  // the block of the incarnation in between has to pass the number on
    write_other(grant_state::claimed);
    read();
    EXPECT_FALSE(lease_->may_join(other));
    live(times_.take);
    lease_->end_quarantine();
    EXPECT_TRUE(lease_->may_join(other));
}

TEST_F(lease_safety_test, takes_no_part_in_ballots_for_take_if_its_slot_was_torn) {
    is_own_slot_torn_ = true;
    start(false);
    is_own_slot_torn_ = false;
    lease_->change_ring({{1, 11}, only(own), true});
    write_other(grant_state::claimed);
    live(times_.take - milliseconds(100));
    lease_->end_quarantine();
    EXPECT_FALSE(lease_->may_join(other));
    live(milliseconds(200));
    lease_->end_quarantine();
    EXPECT_TRUE(lease_->may_join(other));
    EXPECT_TRUE(lease_->may_ballot());
}

TEST_F(lease_safety_test, waits_for_the_silence_of_a_stopped_node_that_had_a_later_grant) {
    start(true);
    live(milliseconds(100));
    lease_->start_ballot();
    quorum_block& farewell = write_other(grant_state::none);
    farewell.state = quorum_state::stopped;
    farewell.accepted = format::next_ballot(lease_->joined_number(), other);
    live(times_.take - milliseconds(100));
    EXPECT_EQ(lease_->granting(), grant_state::claimed);
    live(milliseconds(1000));
    EXPECT_EQ(lease_->granting(), grant_state::granted);
}

TEST_F(lease_safety_test, joins_no_ballot_of_another_membership_while_its_vote_stands) {
    obtain_vote();
    lease_->revoke({});
    write_other(grant_state::claimed);
    read();
    EXPECT_FALSE(lease_->may_join(other));
    lease_->withdraw_vote(blocks_[other]->value.epoch);
    say_no();
    lease_->withdrawal_took_effect({lease_->order().generation, true});
    EXPECT_TRUE(lease_->may_join(other));
}

TEST_F(lease_safety_test, holds_a_grant_when_its_acceptance_is_confirmed) {
    start(true);
    live(milliseconds(100));
    lease_->start_ballot();
    for (int round = 0; lease_->granting() == grant_state::claimed && round < 1000; ++round) {
        live(milliseconds(50));
    }
    ASSERT_EQ(lease_->granting(), grant_state::accepted);
    write();
    lease_->advance_ballot();
    EXPECT_EQ(lease_->granting(), grant_state::accepted);
    read();
    lease_->advance_ballot();
    EXPECT_EQ(lease_->granting(), grant_state::granted);
}

TEST_F(lease_safety_test, loses_its_grant_when_its_blocks_do_not_arrive) {
    obtain_vote();
    live(times_.drop, false);
    EXPECT_EQ(lease_->granting(), grant_state::none);
    EXPECT_EQ(lease_->order().vote, vote_state::no);
}

TEST_F(lease_safety_test, starts_no_ballot_before_take_has_passed) {
    start(false);
    live(times_.take - milliseconds(100));
    lease_->end_quarantine();
    EXPECT_FALSE(lease_->may_ballot());
    live(milliseconds(200));
    lease_->end_quarantine();
    EXPECT_TRUE(lease_->may_ballot());
}

// An intact block may hold ballot_number_max, and no ballot can have a higher number.
TEST_F(lease_safety_test, keeps_its_grant_but_begins_no_ballot_when_the_numbers_are_used_up) {
    obtain_vote();
    write_other(grant_state::none).joined = {format::ballot_number_max, 7};
    live(milliseconds(5000));
    EXPECT_EQ(lease_->order().vote, vote_state::yes);
    lease_->abandon(lease_event::grant_revoked);
    for (int round = 0; round < 10; ++round) {
        lease_->start_ballot();
        live(milliseconds(500));
        EXPECT_EQ(lease_->granting(), grant_state::none);
    }
}

TEST_F(lease_safety_test, does_not_count_unobserved_time) {
    start(false);
    pass(times_.take + milliseconds(100));
    lease_->end_quarantine();
    EXPECT_EQ(lease_->state(), quorum_state::starting);
}

TEST_F(lease_safety_test, waits_longer_for_a_node_whose_vote_lingers_longer) {
    start(true);
    write_other(grant_state::none).linger_ms = 60'000;
    read();
    EXPECT_GT(lease_->take_ns(other), 60'000 * ms);
}

// The token timeout of Corosync has been raised. Votes now last longer, even the vote of a previous
// incarnation.
TEST_F(lease_safety_test, applies_raised_times_at_once) {
    timings raised = times_;
    raised.detection += milliseconds(60'000);
    raised.take = take_min(linger(raised), raised.margin);
    start(false);
    lease_->raise_times(raised);
    EXPECT_TRUE(lease_->has_news());
    write();
    EXPECT_EQ(lease_->block().linger_ms, linger(raised).count());
    write_other(grant_state::none);
    read();
    EXPECT_GE(lease_->take_ns(other), 60'000 * ms);
    live(times_.take + milliseconds(1000));
    lease_->end_quarantine();
    EXPECT_EQ(lease_->state(), quorum_state::starting);
    live(raised.take - times_.take);
    lease_->end_quarantine();
    EXPECT_EQ(lease_->state(), quorum_state::running);
}

// The other node's silence counts only while our own new blocks reach the volume. If the other
// node's clock has stopped, that node can notice this only from our blocks.
TEST_F(lease_safety_test, counts_silence_only_while_its_own_blocks_arrive) {
    start(true);
    write_other(grant_state::none);
    live(times_.take + milliseconds(1000), false);
    live(milliseconds(100));
    lease_->start_ballot();
    live(times_.take - milliseconds(500));
    EXPECT_EQ(lease_->granting(), grant_state::claimed);
    live(milliseconds(1000));
    EXPECT_EQ(lease_->granting(), grant_state::granted);
}

// A new incarnation of the stopped node may start a ballot at the same time, so our ballot takes at
// least `margin`.
TEST_F(lease_safety_test, waits_one_margin_for_a_stopped_node_after_the_ballot_was_seen) {
    start(true);
    write_other(grant_state::none).state = quorum_state::stopped;
    blocks_[2] = blocks_[other];
    blocks_[2]->node_id = 3;
    live(milliseconds(1000));
    lease_->start_ballot();
    live(times_.margin - milliseconds(50));
    EXPECT_EQ(lease_->granting(), grant_state::claimed);
    live(milliseconds(300));
    EXPECT_EQ(lease_->granting(), grant_state::granted);
}

// The lease acknowledges another node's block only after its own next block is confirmed, because
// every node that starts a ballot reads that confirmed block.
TEST_F(lease_safety_test, echoes_a_block_once_its_own_concurrent_block_is_confirmed) {
    start(true);
    live(milliseconds(100));
    write_other(grant_state::none);
    read();
    write();
    EXPECT_EQ(lease_->block().echoes[other].sequence, 0U);
    read();
    write();
    EXPECT_EQ(lease_->block().echoes[other].sequence, 1U);
}

TEST_F(lease_safety_test, begins_no_vote_under_a_holder_that_does_not_acknowledge_its_blocks) {
    start(true);
    live(milliseconds(100));
    renew_grant(own_ring, {});
    EXPECT_FALSE(lease_->vote().is_valid());
}

// The confirmed block may still say that our vote adds nothing in the previous membership.
TEST_F(lease_safety_test, begins_no_vote_before_a_block_with_the_membership_is_confirmed) {
    start(true);
    live(milliseconds(100));
    lease_->change_ring({{1, 11}, only(own), true});
    renew_grant({1, 11}, last_block());
    EXPECT_FALSE(lease_->vote().is_valid());
    write();
    lease_->extend_vote();
    EXPECT_FALSE(lease_->vote().is_valid());
    read();
    lease_->extend_vote();
    EXPECT_TRUE(lease_->vote().is_valid());
}

TEST_F(lease_safety_test, carries_its_vote_on_without_a_holder) {
    vote_under_other();
    EXPECT_TRUE(lease_->vote().is_renewed());
    live(2 * times_.take);
    EXPECT_EQ(lease_->order().vote, vote_state::yes);
    EXPECT_FALSE(lease_->vote().is_renewed());
}

TEST_F(lease_safety_test, does_not_carry_its_vote_over_a_gap_in_its_blocks) {
    vote_under_other();
    live(2 * times_.drop);
    live(times_.drop - milliseconds(200), false);
    EXPECT_EQ(lease_->order().vote, vote_state::yes);
    live(milliseconds(200), false);
    EXPECT_EQ(lease_->order().vote, vote_state::no);
    live(times_.drop);
    EXPECT_TRUE(lease_->is_ready());
    EXPECT_EQ(lease_->order().vote, vote_state::no);
}

TEST_F(lease_safety_test, does_not_carry_its_vote_on_by_a_block_from_before_the_vote) {
    start(true);
    live(milliseconds(100));
    const format::quorum_echo old = last_block();
    live(times_.drop - milliseconds(1000));
    renew_grant(own_ring, old);
    ASSERT_TRUE(lease_->vote().is_valid());
    live(milliseconds(1000), false);
    EXPECT_TRUE(lease_->is_ready());
    EXPECT_EQ(lease_->order().vote, vote_state::no);
}

TEST_F(lease_safety_test, does_not_carry_its_vote_on_after_a_promise_to_another_membership) {
    vote_under_other();
    write_other(grant_state::claimed).sequence = 3;
    read();
    ASSERT_TRUE(lease_->may_join(other));  // no "yes" was ordered yet
    lease_->join(other);
    live(times_.drop);
    EXPECT_EQ(lease_->order().vote, vote_state::no);
}

TEST_F(lease_safety_test, does_not_carry_its_vote_into_the_next_membership) {
    vote_under_other();
    live(times_.drop);
    lease_->change_ring({{1, 11}, only(own), true});
    live(milliseconds(100));
    EXPECT_EQ(lease_->order().vote, vote_state::no);
}

TEST_F(lease_safety_test, states_brief_take_only_in_a_full_membership) {
    const auto stated_ms = [&] {
        write();
        return lease_->block().brief_take_ms;
    };
    obtain_vote();
    lease_->count_votes({other_ring, true});
    EXPECT_EQ(stated_ms(), 0U);
    lease_->count_votes({own_ring, true});
    EXPECT_TRUE(lease_->has_news());
    EXPECT_EQ(stated_ms(), brief_take(times_).count());
    lease_->count_votes({own_ring, false});
    EXPECT_TRUE(lease_->has_news());
    EXPECT_EQ(stated_ms(), 0U);
    lease_->count_votes({own_ring, true});
    lease_->change_ring({{1, 11}, only(own), true});
    EXPECT_EQ(stated_ms(), 0U);
}

// If this thread hangs, the vote thread answers at once only after a "yes" has expired.
TEST_F(lease_safety_test, states_brief_take_only_while_it_orders_a_yes) {
    start(true);
    lease_->count_votes({own_ring, true});
    live(milliseconds(100));
    EXPECT_EQ(lease_->block().brief_take_ms, 0U);
    renew_grant(own_ring, last_block());
    live(milliseconds(100));
    EXPECT_NE(lease_->block().brief_take_ms, 0U);
    lease_->withdraw_vote(lease_->joined_number() + 1);
    live(milliseconds(100));
    EXPECT_EQ(lease_->block().brief_take_ms, 0U);
}

TEST_F(lease_safety_test, leaves_the_vote_of_the_previous_incarnation_alone_for_drop) {
    start(false, true);
    EXPECT_EQ(stay_undecided().count(), times_.drop.count());
    EXPECT_EQ(lease_->order().vote, vote_state::no);
    lease_->change_ring({{1, 11}, only(own), true});
    EXPECT_EQ(stay_undecided().count(), times_.answer.count());
    start(false, false);
    EXPECT_EQ(stay_undecided().count(), 0);
}

TEST_F(lease_safety_test, takes_no_corosync_for_hanging_that_has_answered_within_the_timeout) {
    obtain_vote();
    const corosync_was_checked pending{lease_->now_ns()};
    live(times_.device_timeout - milliseconds(50));
    lease_->check_corosync(pending);
    EXPECT_FALSE(lease_->corosync().hangs());
    live(milliseconds(50));
    lease_->check_corosync(pending);
    EXPECT_TRUE(lease_->corosync().hangs());
}

// There are no polls while the lease is undecided, so there are no answers either.
TEST_F(lease_safety_test, takes_no_corosync_for_hanging_without_a_call_that_has_lasted) {
    obtain_vote();
    live(2 * times_.device_timeout);
    lease_->check_corosync({});
    EXPECT_FALSE(lease_->corosync().hangs());
    const corosync_was_checked pending{lease_->now_ns()};
    live(times_.device_timeout / 2 - milliseconds(50));
    lease_->check_corosync(pending);
    EXPECT_FALSE(lease_->corosync().hangs());
    live(milliseconds(50));
    lease_->check_corosync(pending);
    EXPECT_TRUE(lease_->corosync().hangs());
}

TEST_F(lease_safety_test, has_no_grant_no_ballot_and_no_vote_while_corosync_hangs) {
    obtain_vote();
    lease_->count_votes({own_ring, true});
    const corosync_was_checked pending{lease_->now_ns()};
    live(times_.device_timeout);
    lease_->check_corosync(pending);
    lease_->start_ballot();
    lease_->order_vote(true);
    write();
    EXPECT_EQ(lease_->granting(), grant_state::none);
    EXPECT_EQ(lease_->order().vote, vote_state::no);
    EXPECT_FALSE(lease_->block().ring.known());
    EXPECT_EQ(lease_->block().brief_take_ms, 0U);
    // Corosync must get a poll for its own membership when it goes on.
    EXPECT_EQ(lease_->order().ring, own_ring);
}

TEST(neighbour, is_silent_only_after_several_identical_reads_in_a_row) {
    neighbour node;
    quorum_block block;
    block.incarnation = 7;
    block.sequence = 1;
    const sighting shown{sighting::kind::intact, {7, 1}, &block};
    for (std::uint64_t read = 1; read <= 3; ++read) {
        node.show(0, shown, 100 * read, 100 * read + 10);
        EXPECT_EQ(node.unchanged_ns(0), 0U);
    }
    node.show(0, shown, 400, 410);
    EXPECT_EQ(node.unchanged_ns(0), 400U);
}

}  // namespace
}  // namespace diskhb::quorumd::lease_safety_tests
