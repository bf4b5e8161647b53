// SPDX-License-Identifier: BSD-3-Clause
// After one fault, the healthy nodes have the vote in time, and never answer "no" while Corosync
// waits for it (doc/design/quorum.md).
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "unit/quorum/lease/lease_cluster.hpp"

namespace diskhb::quorumd::lease_survivor_tests {
namespace {

constexpr milliseconds token{3000};
constexpr milliseconds consensus{3600};

// A device timeout that is short enough for brief_take().
timings short_timeouts() {
    timings times;
    times.device_timeout = milliseconds(4000);
    times.sync_timeout = milliseconds(15000);
    return times;
}

bool all_vote(const small_cluster& cluster, const std::vector<unsigned>& nodes) {
    return std::ranges::all_of(nodes, [&](unsigned index) { return cluster.votes(index); });
}

// Afterwards, all nodes vote under a grant of node 0.
void form_and_vote(small_cluster& cluster, const std::vector<unsigned>& nodes) {
    cluster.form_ring(nodes, false);
    cluster.run(milliseconds(10000));
    ASSERT_TRUE(all_vote(cluster, nodes));
    ASSERT_EQ(cluster.at(0).block().granting, format::grant_state::granted);
}

TEST(barred_membership, loses_the_vote_until_the_next_membership) {
    small_cluster cluster(1);
    form_and_vote(cluster, {0});
    cluster.bar(0);
    EXPECT_FALSE(cluster.run_until(2 * cluster.times().take, [&] { return !cluster.says_no(0); }));
    EXPECT_EQ(cluster.at(0).block().granting, format::grant_state::none);
    form_and_vote(cluster, {0});
}

// The ballots of node 2 end in its hangs, before another node has read them.
TEST(stuttering_node, does_not_keep_a_healthy_node_from_the_vote) {
    for (int works_ms = 1500; works_ms <= 3000; works_ms += 250) {
        small_cluster cluster(3, short_timeouts());
        form_and_vote(cluster, {0, 1, 2});
        cluster.kill(1);
        cluster.hang_disk(0, true);
        cluster.hang_disk(2, true);
        cluster.run(token + consensus);
        cluster.form_ring({0, 2}, true);
        cluster.run(cluster.times().take);
        cluster.hang_disk(0, false);
        const milliseconds limit = cluster.now() + 2 * recovery_max(cluster.times());
        while (!cluster.votes(0) && cluster.now() < limit) {
            cluster.hang_disk(2, true);
            cluster.run(cluster.times().drop);
            cluster.hang_disk(2, false);
            cluster.run(milliseconds(works_ms));
        }
        EXPECT_TRUE(cluster.votes(0)) << "the volume of node 2 works for " << works_ms << " ms";
    }
}

// Three nodes. The parameter is the one that fails; node 0 is the holder.
class survivors : public testing::TestWithParam<unsigned> {
  protected:
    void SetUp() override {
        form_and_vote(cluster_, all_);
        std::erase(healthy_, GetParam());
    }
    void make_full() {
        cluster_.count_votes(all_, true);
        cluster_.run(times_.drop);
    }
    // Corosync drops the failed node after `detection`. Returns the time from the failure until the
    // other nodes vote.
    milliseconds recover(milliseconds detection) {
        cluster_.run(detection);
        cluster_.form_ring(healthy_, true);
        const auto took = cluster_.run_until(3 * times_.sync_timeout, [&] {
            said_no_ = said_no_ || cluster_.says_no(healthy_[0]) || cluster_.says_no(healthy_[1]);
            return all_vote(cluster_, healthy_);
        });
        return detection + took.value_or(3 * times_.sync_timeout);
    }
    bool keep_the_vote() {
        return !cluster_.run_until(milliseconds(60000),
                                   [&] { return !all_vote(cluster_, healthy_); });
    }
    // The time for a ballot that waits for no node.
    milliseconds ballot() const { return times_.settle + times_.margin + 3 * times_.interval; }

    small_cluster cluster_{3, short_timeouts()};
    timings times_ = cluster_.times();
    std::vector<unsigned> all_{0, 1, 2};
    std::vector<unsigned> healthy_ = all_;
    bool said_no_ = false;
};
INSTANTIATE_TEST_SUITE_P(of_holder_and_other, survivors, testing::Values(0U, 2U));

TEST_P(survivors, get_the_vote_at_once_if_corosync_hangs_in_a_full_membership) {
    make_full();
    cluster_.hang_corosync(GetParam());
    EXPECT_LE(recover(times_.detection), times_.detection + ballot());
    EXPECT_FALSE(said_no_);
    EXPECT_TRUE(keep_the_vote());
    EXPECT_FALSE(cluster_.votes(GetParam()));
}

TEST_P(survivors, wait_for_the_vote_of_a_hanging_corosync_that_needed_it) {
    cluster_.hang_corosync(GetParam());
    const milliseconds took = recover(times_.detection);
    EXPECT_GE(took, times_.device_timeout + slewed(times_.device_timeout + times_.detection));
    EXPECT_LE(took, times_.device_timeout + slewed(times_.device_timeout + times_.detection) +
                        times_.margin + 3 * times_.interval);
    EXPECT_FALSE(said_no_);
    EXPECT_TRUE(keep_the_vote());
}

TEST_P(survivors, see_a_node_whose_corosync_hangs_in_no_membership_until_it_answers) {
    cluster_.hang_corosync(GetParam());
    cluster_.run(times_.device_timeout - times_.interval);
    EXPECT_TRUE(all_vote(cluster_, all_));
    cluster_.run(2 * times_.interval);
    const format::quorum_block& block = cluster_.at(GetParam()).block();
    EXPECT_FALSE(block.ring.known());
    EXPECT_EQ(block.granting, format::grant_state::none);
    EXPECT_TRUE(cluster_.says_no(GetParam()));
    EXPECT_TRUE(keep_the_vote());
    cluster_.resume_corosync(GetParam());
    EXPECT_TRUE(cluster_.run_until(ballot(), [&] { return all_vote(cluster_, all_); }));
    EXPECT_EQ(std::ranges::count(cluster_.events(), lease_event::corosync_hangs), 1);
    EXPECT_EQ(std::ranges::count(cluster_.events(), lease_event::corosync_answers), 1);
}

TEST_P(survivors, do_not_wait_for_take_after_a_death_in_a_full_membership) {
    make_full();
    cluster_.kill(GetParam());
    EXPECT_LE(recover(times_.detection), times_.detection + ballot());
    EXPECT_FALSE(said_no_);
    EXPECT_TRUE(keep_the_vote());
}

TEST_P(survivors, wait_for_take_after_a_death_in_a_membership_that_needed_the_vote) {
    cluster_.kill(GetParam());
    const milliseconds took = recover(times_.detection);
    EXPECT_GE(took, times_.take - times_.interval);
    EXPECT_LE(took, recovery_max(times_));
    EXPECT_FALSE(said_no_);
}

// The Corosync of that node may be waiting for its device, and keeps its quorum meanwhile.
TEST_P(survivors, wait_for_take_if_the_daemon_fell_silent_shortly_before_the_split) {
    make_full();
    cluster_.kill(GetParam());
    EXPECT_GE(recover(brief_take(times_) - 2 * times_.interval), times_.take - times_.interval);
}

// The Corosync of the silent node may have needed only one round.
TEST_P(survivors, wait_for_take_if_only_a_second_round_of_consensus_made_the_silence_long) {
    make_full();
    cluster_.begin_gather(healthy_, consensus);
    cluster_.kill(GetParam());
    cluster_.run(consensus);
    cluster_.begin_gather(healthy_, consensus);
    ASSERT_GT(2 * consensus, brief_take(times_) + times_.interval);
    EXPECT_GE(consensus + recover(consensus), times_.take - times_.interval);
}

TEST_P(survivors, do_not_wait_for_take_if_the_node_died_before_the_token_was_lost) {
    make_full();
    cluster_.kill(GetParam());
    cluster_.run(token);
    cluster_.begin_gather(healthy_, consensus);
    EXPECT_LE(recover(2 * consensus), 2 * consensus + ballot());
}

TEST_P(survivors, do_not_measure_a_death_by_the_gather_of_an_earlier_membership) {
    cluster_.begin_gather(all_, consensus);
    form_and_vote(cluster_, all_);
    make_full();
    cluster_.kill(GetParam());
    EXPECT_LE(recover(times_.detection), times_.detection + ballot());
}

TEST(hanging_corosync, leaves_the_vote_to_the_other_of_two_nodes) {
    for (const unsigned hung : {0U, 1U}) {
        small_cluster cluster(2, short_timeouts());
        form_and_vote(cluster, {0, 1});
        cluster.count_votes({0, 1}, true);
        cluster.hang_corosync(hung);
        cluster.run(cluster.times().detection);
        cluster.form_ring({1 - hung}, true);
        cluster.run(recovery_max(cluster.times()) - cluster.times().detection);
        EXPECT_FALSE(cluster.run_until(milliseconds(60000), [&] {
            return !cluster.votes(1 - hung) || cluster.votes(hung);
        })) << hung;
    }
}

TEST(node_that_cannot_write, registers_no_device_until_a_block_is_confirmed) {
    small_cluster cluster(1);
    cluster.fail_writes(0, true);
    cluster.run(milliseconds(60000));
    ASSERT_NE(cluster.at(0).block().sequence, 0U);
    EXPECT_FALSE(cluster.can_write(0));
    cluster.fail_writes(0, false);
    EXPECT_TRUE(cluster.run_until(cluster.times().interval, [&] { return cluster.can_write(0); }));
}

// Node 1 takes over from the dead holder before its own Corosync reports the change.
TEST(grant_for_the_last_membership, does_not_end_the_wait_in_the_sync_phase) {
    small_cluster cluster(3);
    form_and_vote(cluster, {0, 1, 2});
    cluster.kill(0);
    ASSERT_TRUE(cluster.run_until(cluster.times().drop, [&] {
        return cluster.at(1).block().granting == format::grant_state::accepted;
    }));
    cluster.form_ring({2}, true);
    EXPECT_FALSE(cluster.run_until(2 * cluster.times().drop, [&] { return cluster.says_no(2); }));
    EXPECT_EQ(cluster.at(1).block().granting, format::grant_state::granted);
}

// The ballot stays open until the dead node has been silent for `take`.
TEST(open_ballot, is_not_outbid_by_the_nodes_that_have_joined_it) {
    small_cluster cluster(4);
    form_and_vote(cluster, {0, 1, 2, 3});
    const auto before = std::ranges::count(cluster.events(), lease_event::ballot_started);
    cluster.kill(3);
    cluster.form_ring({0, 1}, true);
    cluster.form_ring({2}, true);
    EXPECT_TRUE(cluster.run_until(recovery_max(cluster.times()),
                                  [&] { return all_vote(cluster, {0, 1}); }));
    EXPECT_EQ(std::ranges::count(cluster.events(), lease_event::ballot_started), before + 1);
}

}  // namespace
}  // namespace diskhb::quorumd::lease_survivor_tests
