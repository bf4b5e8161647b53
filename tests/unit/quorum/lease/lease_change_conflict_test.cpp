// SPDX-License-Identifier: BSD-3-Clause
// Conflicting changes to the set of quorum volumes: nodes that are paused during a change, opposite
// commands, and a node that starts with the old volumes. Two partitions must never vote at the same
// time.
#include "unit/quorum/lease/volume_cluster.hpp"

namespace diskhb::quorumd::lease_change_conflict_tests {
namespace {

class change_conflict : public volume_cluster {
  protected:
    void change_all(const volume_list& to_come) {
        begin_change_on_all(to_come);
        run(milliseconds(55'000));
    }
    void expect_refusal_of_late_node(const volume_list& volumes) {
        part(late);
        start(late, volumes);
        run(milliseconds(100'000));
        EXPECT_TRUE(nodes_[late].must_end);
        EXPECT_FALSE(votes(late));
    }
    // Node 0 is the only one to state {c}, at generation 2, and is joint with {d}.
    void change_alone() {
        start_all({&a});
        change_all({&a, &b, &c});
        finish(0);
        run(milliseconds(5000));
        kill(1);
        kill(2);
        part(0);
        begin_change(0, {&c});
        run(milliseconds(60'000));
        finish(0);
        run(milliseconds(5000));
        begin_change(0, {&d});
        run(milliseconds(60'000));
        ASSERT_EQ(generation(0), 2U);
    }
    std::uint64_t generation(slot_index slot) const {
        return nodes_[slot].logic->volumes().statement().generation;
    }
    static constexpr slot_index late = nodes;
};

// Node 2 is paused at the end of the change from {a} to {b}, and resumes when node 0 has begun to
// change back to {a}. What node 2 then writes in its blocks must not make the set {a} look as new
// as {b}.
TEST_F(change_conflict, does_not_assign_a_generation_to_the_replaced_set) {
    start_all({&a});
    change_all({&b});
    finish(0);
    for (int passed = 0; passed < 200 && phase(2) != volume_set_phase::leaving; ++passed) {
        run(milliseconds(5));
    }
    ASSERT_EQ(phase(2), volume_set_phase::leaving);
    run(milliseconds(10));
    nodes_[2].is_silent = true;
    run(milliseconds(1500));
    ASSERT_TRUE(is_on(1, {&b}));
    begin_change(0, {&a});
    run(milliseconds(1000));
    nodes_[2].is_silent = false;
    run(milliseconds(5000));
    kill(0);
    kill(2);
    part(1);
    run(milliseconds(30'000));
    expect_refusal_of_late_node({&a});
}

// Node 2 is paused in the middle of the change from {a} to {b}. When it resumes, it waits for a
// dead node that it believes to be alive. What node 2 writes in its blocks while it waits must not
// make the set {a} look as new as {b}.
TEST_F(change_conflict, does_not_assign_a_generation_while_it_waits) {
    start_all({&a});
    start(late, {&a});
    change_ring({0, 1, 2, late});
    run(milliseconds(60'000));
    kill(late);
    change_ring({0, 1, 2});
    run(milliseconds(1000));
    begin_change_on_all({&b});
    nodes_[2].is_silent = true;
    run(milliseconds(60'000));
    finish(0);
    run(milliseconds(5000));
    ASSERT_TRUE(is_on(0, {&b}) && is_on(1, {&b}));
    begin_change(0, {&c});
    begin_change(1, {&c});
    run(milliseconds(60'000));
    take_back(0);
    run(milliseconds(5000));
    nodes_[2].is_silent = false;
    run(milliseconds(1000));
    kill(2);
    part(0);
    part(1);
    run(milliseconds(1000));
    expect_refusal_of_late_node({&a});
}

// Node 2 begins to revert the change from {a, b, c} to {d}, but can write only to volume `a`. Nodes
// 0 and 1 cannot reach volume `a`, and complete the change. A node that has read volume `a` in the
// meantime must not consider the old set to be as new as {d}.
TEST_F(change_conflict, adopts_no_generation_from_an_incomplete_change) {
    start_all({&a, &b, &c});
    change_all({&d});
    cut_ = {{0, &a}, {1, &a}, {2, &b}, {2, &c}, {2, &d}};
    take_back(2);
    run(milliseconds(1000));
    part(late);
    start(late, {&a, &b, &c});
    run(milliseconds(15));
    nodes_[late].is_silent = true;
    kill(2);
    change_ring({0, 1});
    run(milliseconds(60'000));
    finish(0);
    run(milliseconds(60'000));
    ASSERT_TRUE(is_on(0, {&d}) && is_on(1, {&d}));
    part(late);
    nodes_[late].is_silent = false;
    run(milliseconds(100'000));
    EXPECT_TRUE(nodes_[late].must_end);
    EXPECT_FALSE(votes(late));
}

// After the change from {a} to {a, b, c}, the change to {d} has begun. Every block on volume `a`
// now contains that change, and none contains {a, b, c} alone. A node that starts with {a} must
// still be refused.
TEST_F(change_conflict, recognises_a_replaced_set_during_the_next_change) {
    start_all({&a});
    change_all({&a, &b, &c});
    finish(0);
    run(milliseconds(5000));
    ASSERT_TRUE(all_are_on({&a, &b, &c}));
    change_all({&d});
    for (slot_index slot = 0; slot < nodes; ++slot) {
        cut_.insert({slot, &a});
    }
    run(milliseconds(5000));
    expect_refusal_of_late_node({&a});
}

// Node 0 completes the change while node 2 reverts it. Both nodes die before either has read about
// the other node's command.
TEST_F(change_conflict, does_not_oscillate_between_two_departed_nodes) {
    start_all({&a});
    change_all({&b});
    finish(0);
    take_back(2);
    const auto are_leaving = [this] {
        return phase(0) == volume_set_phase::leaving && phase(2) == volume_set_phase::leaving;
    };
    for (int passed = 0; passed < 100 && !are_leaving(); ++passed) {
        run(milliseconds(5));
    }
    ASSERT_TRUE(are_leaving());
    run(milliseconds(10));
    kill(0);
    kill(2);
    change_ring({1});
    run(milliseconds(60'000));
    finish(1);
    run(milliseconds(60'000));
    EXPECT_TRUE(is_on(1, {&b}));
    EXPECT_TRUE(votes(1));
}

TEST_F(change_conflict, keeps_the_generation_over_a_restart_while_it_leaves) {
    change_alone();
    finish(0);
    run(milliseconds(100));
    ASSERT_EQ(phase(0), volume_set_phase::leaving);
    start(0, {&c}, {&d});
    run(milliseconds(100'000));
    EXPECT_FALSE(nodes_[0].must_end);
    EXPECT_TRUE(is_on(0, {&d}) && votes(0));
    EXPECT_EQ(generation(0), 3U);
}

TEST_F(change_conflict, keeps_the_generation_over_restarts_during_and_after_a_take_back) {
    change_alone();
    take_back(0);
    run(milliseconds(100));
    ASSERT_EQ(phase(0), volume_set_phase::leaving);
    start(0, {&c}, {&d});
    run(milliseconds(100'000));
    EXPECT_TRUE(is_on(0, {&c}) && votes(0));
    start(0, {&c}, {&d});
    run(milliseconds(100'000));
    EXPECT_TRUE(phase(0) == volume_set_phase::joint && votes(0));
    EXPECT_EQ(generation(0), 3U);
}

// The old volume confirms the leaving block, and fails while the change waits for the new one.
TEST_F(change_conflict, drops_no_volume_on_which_a_failed_write_has_destroyed_the_notice) {
    change_alone();
    finish(0);
    run(milliseconds(100));
    d.is_lost = true;
    run(milliseconds(1000));
    c.tears = c.is_lost = true;
    run(milliseconds(600));
    d.is_lost = false;
    run(milliseconds(5000));
    EXPECT_EQ(phase(0), volume_set_phase::leaving);
    c.tears = c.is_lost = false;
    run(milliseconds(60'000));
    EXPECT_TRUE(is_on(0, {&d}));
    ASSERT_TRUE(c.table[0]);
    EXPECT_EQ(c.table[0]->volumes.phase, volume_set_phase::leaving);
    expect_refusal_of_late_node({&c});
}

}  // namespace
}  // namespace diskhb::quorumd::lease_change_conflict_tests
