// SPDX-License-Identifier: BSD-3-Clause
// Repairs and restarts: a volume returns or is replaced, and a daemon starts with what its previous
// incarnation has stored.
#include "unit/quorum/lease/volume_cluster.hpp"

namespace diskhb::quorumd::lease_repair_tests {
namespace {

class repair : public volume_cluster {
  protected:
    void leave_node_0_alone() {
        kill(1);
        kill(2);
        part(0);
        run(milliseconds(40000));
        ASSERT_TRUE(votes(0));
    }
    void restart_node_1_without_c(const volume_list& to_come) {
        c.is_lost = true;
        kill(1);
        start(1, {&a, &b, &c}, to_come);
        run(milliseconds(20000));
        ASSERT_TRUE(all_vote());
    }
    void expect_to_finish_without_c() {
        watches_votes_ = true;
        EXPECT_EQ(phase(1), volume_set_phase::joint);
        finish(0);
        run(milliseconds(5000));
        EXPECT_TRUE(all_are_on({&a, &b, &d}));
    }
};

TEST_F(repair, keeps_the_vote_when_a_volume_returns_with_the_last_blocks_of_dead_nodes) {
    start_all({&a, &b, &c});
    cut_ = {{0, &b}, {1, &a}, {1, &c}, {2, &a}, {2, &c}};
    run(milliseconds(1000));
    leave_node_0_alone();
    const std::uint64_t known = nodes_[0].logic->seen(1).heard().sequence;
    watches_votes_ = true;
    cut_.clear();
    nodes_[0].events.clear();
    run(milliseconds(30000));
    EXPECT_GT(nodes_[0].logic->seen(1).heard().sequence, known);
    EXPECT_EQ(std::ranges::count(nodes_[0].events, lease_event::grant_revoked), 0);
}

TEST_F(repair, keeps_the_vote_when_the_last_node_adds_a_volume) {
    start_all({&a});
    leave_node_0_alone();
    watches_votes_ = true;
    begin_change(0, {&b});
    run(milliseconds(5000));
    finish(0);
    run(milliseconds(30000));
    EXPECT_TRUE(is_on(0, {&b}));
}

TEST_F(repair, replaces_a_failed_volume_after_a_restart_without_it) {
    start_all({&a, &b, &c});
    restart_node_1_without_c({});
    begin_change_on_all({&a, &b, &d});
    expect_to_finish_without_c();
}

TEST_F(repair, allows_a_restart_while_a_failed_volume_is_being_replaced) {
    start_all({&a, &b, &c});
    c.is_lost = true;
    begin_change_on_all({&a, &b, &d});
    restart_node_1_without_c({&a, &b, &d});
    expect_to_finish_without_c();
}

TEST_F(repair, allows_a_restart_with_the_old_file_after_a_failed_volume_was_replaced) {
    start_all({&a, &b, &c});
    c.is_lost = true;
    begin_change_on_all({&a, &b, &d});
    expect_to_finish_without_c();
    watches_votes_ = false;
    restart_node_1_without_c({&a, &b, &d});
    EXPECT_TRUE(all_are_on({&a, &b, &d}));
}

TEST_F(repair, continues_the_grant_of_a_killed_daemon_without_waiting_for_a_failed_volume) {
    start_all({&a, &b, &c});
    b.is_lost = true;
    leave_node_0_alone();
    const stored_state stored = stored_by(0);
    ASSERT_TRUE(stored.grant);
    kill(0);
    run(milliseconds(1100));
    start(0, {&a, &b, &c}, {}, stored);
    run(milliseconds(200));
    EXPECT_TRUE(votes(0));
    watches_votes_ = true;
    b.is_lost = false;
    run(milliseconds(20000));
}

TEST_F(repair, gives_no_vote_to_a_daemon_that_exited_for_other_volumes_and_is_cut_off) {
    start_all({&a});
    kill(1);
    start(1, {&b});
    run(milliseconds(10000));
    ASSERT_TRUE(nodes_[1].must_end);
    const stored_state stored = stored_by(1);
    kill(1);
    change_ring({0, 2});
    part(1);
    start(1, {&b}, {}, stored);
    run(milliseconds(60000));
    EXPECT_TRUE(votes(0));
    EXPECT_FALSE(votes(1));
    // The administrator corrects the configuration.
    const stored_state later = stored_by(1);
    EXPECT_EQ(later.mismatch, stored.mismatch);
    kill(1);
    change_ring({0, 1, 2});
    start(1, {&a}, {}, later);
    run(milliseconds(30000));
    EXPECT_TRUE(all_vote());
    EXPECT_EQ(stored_by(1).mismatch, volume_mismatch{});
}

}  // namespace
}  // namespace diskhb::quorumd::lease_repair_tests
