// SPDX-License-Identifier: BSD-3-Clause
// Changes from one set of quorum volumes to another while the nodes vote.
#include "unit/quorum/lease/volume_cluster.hpp"

namespace diskhb::quorumd::lease_change_tests {
namespace {

using cluster = volume_cluster;
using reason = volume_objection::reason;

TEST(volume_majority, needs_a_majority_of_each_set) {
    const std::array<std::uint64_t, volumes_max> values{7, 5, 3, 9, 2};
    EXPECT_EQ(volume_majority(0b00001).reached(values), 7U);
    EXPECT_EQ(volume_majority(0b00111).reached(values), 5U);
    EXPECT_EQ(volume_majority(0b00001, 0b01000).reached(values), 7U);
    EXPECT_EQ(volume_majority(0b00001, 0b00111).reached(values), 5U);
    EXPECT_EQ(volume_majority(0b01001 | 0b00010, 0b11100).reached(values), 3U);
    EXPECT_EQ(volume_majority(0b00001, 0b100000).reached(values), 0U);
}

TEST_F(cluster, changes_to_a_dedicated_volume_without_a_gap_in_votes) {
    start_all({&a});
    watches_votes_ = true;
    for (slot_index slot = 0; slot < nodes; ++slot) {
        begin_change(slot, {&b});
        run(milliseconds(5000));
        EXPECT_EQ(phase(slot), volume_set_phase::joint);
    }
    run(milliseconds(600000));
    finish(1);
    run(milliseconds(5000));
    EXPECT_TRUE(all_are_on({&b}));
    a.is_lost = true;
    run(milliseconds(60000));
}

TEST_F(cluster, grows_from_one_volume_to_three_and_back) {
    start_all({&a});
    watches_votes_ = true;
    for (const volume_list& next : {volume_list{&a, &b, &c}, volume_list{&c}}) {
        for (slot_index slot = 0; slot < nodes; ++slot) {
            begin_change(slot, next);
            run(milliseconds(5000));
        }
        finish(0);
        run(milliseconds(5000));
        EXPECT_TRUE(all_are_on(next));
    }
    EXPECT_EQ(nodes_[0].logic->volumes().statement().generation, 2U);
}

// During the change, a majority of only one of the two sets is not enough for a vote.
TEST_F(cluster, needs_both_sets_to_vote_during_a_change) {
    start_all({&a});
    begin_change_on_all({&b});
    for (memory_volume* const lost : {&a, &b}) {
        lost->is_lost = true;
        run(milliseconds(5000));
        for (slot_index slot = 0; slot < nodes; ++slot) {
            EXPECT_FALSE(votes(slot));
        }
        lost->is_lost = false;
        run(milliseconds(20000));
        EXPECT_TRUE(all_vote());
    }
}

TEST_F(cluster, does_not_begin_before_the_new_volumes_hold_its_blocks) {
    start_all({&a});
    watches_votes_ = true;
    b.is_lost = true;
    begin_change(0, {&b});
    run(milliseconds(20000));
    EXPECT_EQ(phase(0), volume_set_phase::stable);
    b.is_lost = false;
    run(milliseconds(5000));
    EXPECT_EQ(phase(0), volume_set_phase::joint);
}

TEST_F(cluster, does_not_finish_before_every_live_node_takes_part) {
    start_all({&a});
    watches_votes_ = true;
    begin_change(0, {&b});
    begin_change(1, {&b});
    run(milliseconds(5000));
    finish(0);
    run(milliseconds(60000));
    EXPECT_EQ(phase(0), volume_set_phase::joint);
    slot_set waits;
    waits.set(2);
    EXPECT_EQ(nodes_[0].logic->change_waits_for(), waits);
    begin_change(2, {&b});
    run(milliseconds(5000));
    EXPECT_TRUE(all_are_on({&b}));
}

TEST_F(cluster, rolls_a_change_back) {
    start_all({&a});
    watches_votes_ = true;
    begin_change_on_all({&b});
    take_back(1);
    run(milliseconds(5000));
    EXPECT_TRUE(all_are_on({&a}));
    b.is_lost = true;
    run(milliseconds(10000));
}

// One node completes the change while another node reverts it. The nodes may end up with the old
// set or with the new set, but all of them with the same set.
TEST_F(cluster, never_both_finishes_and_rolls_back_a_change) {
    start_all({&a});
    watches_votes_ = true;
    begin_change_on_all({&b});
    finish(0);
    take_back(2);
    run(milliseconds(60000));
    const bool has_come = is_on(0, {&b}) || is_on(1, {&b}) || is_on(2, {&b});
    const bool has_gone_back = is_on(0, {&a}) || is_on(1, {&a}) || is_on(2, {&a});
    EXPECT_FALSE(has_come && has_gone_back);
}

// A node that was down during the change starts with the old configuration when no other node is
// running.
TEST_F(cluster, refuses_a_node_that_missed_the_change) {
    start_all({&a});
    kill(2);
    change_ring({0, 1});
    run(milliseconds(30000));
    for (slot_index slot = 0; slot < 2; ++slot) {
        begin_change(slot, {&b});
        run(milliseconds(5000));
    }
    finish(0);
    run(milliseconds(30000));
    EXPECT_TRUE(all_are_on({&b}));
    kill(0);
    kill(1);
    run(milliseconds(60000));
    start(2, {&a});
    const auto before = a.table[2];
    run(milliseconds(30000));
    EXPECT_TRUE(nodes_[2].must_end);
    EXPECT_FALSE(votes(2));
    EXPECT_EQ(a.table[2], before);
}

// A node that was paused during the whole change learns of the change before it can confirm a
// block, and exits.
TEST_F(cluster, stops_a_node_that_was_paused_during_the_change) {
    start_all({&a});
    nodes_[2].is_silent = true;
    change_ring({0, 1});
    run(milliseconds(30000));
    for (slot_index slot = 0; slot < 2; ++slot) {
        begin_change(slot, {&b});
        run(milliseconds(5000));
    }
    finish(0);
    run(milliseconds(30000));
    ASSERT_TRUE(is_on(0, {&b}));
    ASSERT_TRUE(votes(0));
    expect_to_end_without_a_vote(2);
}

// The last blocks of the killed node contain the set {a}. The other nodes change to {b} and then to
// {c}.
TEST_F(cluster, keeps_its_vote_through_two_changes_while_a_node_is_down) {
    start_all({&a});
    kill(2);
    change_ring({0, 1});
    run(milliseconds(30000));
    ASSERT_TRUE(all_vote());
    watches_votes_ = true;
    for (memory_volume* const next : {&b, &c}) {
        for (slot_index slot = 0; slot < 2; ++slot) {
            begin_change(slot, {next});
            run(milliseconds(5000));
        }
        finish(0);
        run(milliseconds(60000));
        EXPECT_TRUE(all_are_on({next}));
    }
}

// Node 2 is paused in the middle of the change from {a} to {b}. Meanwhile the other nodes complete
// that change and then change to {c}, so both sets that node 2 knows are outdated.
TEST_F(cluster, stops_a_node_that_was_paused_during_two_changes) {
    start_all({&a});
    begin_change_on_all({&b});
    ASSERT_EQ(phase(2), volume_set_phase::joint);
    nodes_[2].is_silent = true;
    change_ring({0, 1});
    run(milliseconds(30000));
    finish(0);
    run(milliseconds(30000));
    for (slot_index slot = 0; slot < 2; ++slot) {
        ASSERT_TRUE(is_on(slot, {&b}));
        begin_change(slot, {&c});
    }
    run(milliseconds(5000));
    finish(0);
    run(milliseconds(30000));
    ASSERT_TRUE(is_on(0, {&c}));
    ASSERT_TRUE(votes(0));
    expect_to_end_without_a_vote(2);
}

// While node 2 is paused, the other nodes revert the change and begin it again. Node 2 resumes
// while they complete it.
TEST_F(cluster, follows_a_change_that_was_restarted_without_it) {
    start_all({&a});
    begin_change_on_all({&b});
    take_back(2);
    nodes_[2].is_silent = true;
    take_back(0);
    run(milliseconds(1000));
    ASSERT_TRUE(is_on(0, {&a}) && is_on(1, {&a}));
    begin_change(0, {&b});
    begin_change(1, {&b});
    run(milliseconds(200));
    finish(0);
    run(milliseconds(100));
    nodes_[2].is_silent = false;
    run(milliseconds(30000));
    EXPECT_TRUE(all_are_on({&b}));
    EXPECT_TRUE(all_vote());
}

// The other nodes complete the change, and begin the next one before node 2 has read that the first
// one is complete.
TEST_F(cluster, follows_a_change_after_which_the_next_one_has_begun) {
    start_all({&a});
    begin_change_on_all({&b});
    nodes_[2].is_silent = true;
    finish(0);
    run(milliseconds(1000));
    ASSERT_TRUE(is_on(0, {&b}) && is_on(1, {&b}));
    begin_change(0, {&c});
    begin_change(1, {&c});
    run(milliseconds(2000));
    ASSERT_EQ(phase(0), volume_set_phase::joint);
    ASSERT_EQ(phase(1), volume_set_phase::joint);
    nodes_[2].is_silent = false;
    run(milliseconds(5000));
    EXPECT_TRUE(is_on(2, {&b}));
    begin_change(2, {&c});
    finish(0);
    run(milliseconds(5000));
    EXPECT_TRUE(all_are_on({&c}));
    EXPECT_TRUE(all_vote());
}

// Volume `b` was replaced with `a`. Then `a` was lost, and the cluster was started again with `c`.
// When `a` returns, its blocks show a completed change to `a`, but that was the change from `b`,
// not one from `c`.
TEST_F(cluster, does_not_change_to_a_volume_that_holds_blocks_of_another_set) {
    start_all({&b});
    begin_change_on_all({&a});
    finish(0);
    run(milliseconds(5000));
    ASSERT_TRUE(all_are_on({&a}));
    for (slot_index slot = 0; slot < nodes; ++slot) {
        kill(slot);
    }
    run(milliseconds(60000));
    start_all({&c});
    watches_votes_ = true;
    begin_change(0, {&a});
    run(milliseconds(30000));
    EXPECT_EQ(phase(0), volume_set_phase::stable);
    EXPECT_TRUE(nodes_[0].logic->volumes().used_volume().has_value());
    EXPECT_FALSE(nodes_[0].must_end);

    watches_votes_ = false;
    kill(0);
    start(0, {&c}, {&a});
    for (int round = 0; round < 2000; ++round) {
        run(milliseconds(20));
        EXPECT_FALSE(votes(0));
    }
    a.table = {};  // formatted again
    run(milliseconds(30000));
    EXPECT_EQ(phase(0), volume_set_phase::joint);
    EXPECT_TRUE(all_vote());
}

// At any point of a change, a daemon may be restarted with the volumes in its configuration file.
TEST_F(cluster, continues_a_change_across_a_daemon_restart) {
    start_all({&a});
    begin_change_on_all({&b});
    kill(1);
    start(1, {&a}, {&b});
    run(milliseconds(30000));
    EXPECT_TRUE(all_vote());
    EXPECT_EQ(phase(1), volume_set_phase::joint);
    finish(0);
    run(milliseconds(5000));
    EXPECT_TRUE(all_are_on({&b}));
    // The configuration file still lists the old and the new volume, and now the old one is lost.
    a.is_lost = true;
    kill(1);
    start(1, {&a}, {&b});
    run(milliseconds(30000));
    EXPECT_FALSE(votes(1));
    a.is_lost = false;
    run(milliseconds(30000));
    EXPECT_TRUE(is_on(1, {&b}));
    EXPECT_TRUE(all_vote());
}

}  // namespace
}  // namespace diskhb::quorumd::lease_change_tests
