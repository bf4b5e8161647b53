// SPDX-License-Identifier: BSD-3-Clause
// A daemon that was killed and restarted may continue the grant of its previous incarnation only if
// its node is alone (doc/design/quorum.md, "After a crash").
#include <gtest/gtest.h>

#include <algorithm>

#include "unit/quorum/lease/lease_cluster.hpp"

namespace diskhb::quorumd::lease_former_tests {
namespace {

constexpr milliseconds restart_pause{1100};  // RestartSec plus the time that a start takes

// Only the first of three nodes is still running, and it holds the grant.
class lease_former : public testing::Test {
  protected:
    lease_former() : nodes_(3) {
        nodes_.form_ring({0, 1, 2}, false);
        nodes_.run(milliseconds(30'000));
        nodes_.kill(1);
        nodes_.kill(2);
        nodes_.form_ring({0}, true);
        nodes_.run(milliseconds(30'000));
        EXPECT_TRUE(nodes_.votes(0));
        EXPECT_TRUE(nodes_.kept(0).has_value());
    }
    bool has_gone_on() const {
        return std::ranges::contains(nodes_.events(), lease_event::grant_continued);
    }
    // Kills the daemon, calls `meanwhile`, and restarts the daemon.
    template <class Function>
    void restart(Function meanwhile) {
        nodes_.kill(0);
        meanwhile();
        nodes_.restart(0);
    }
    // Checks that the daemon does not vote during its quarantine, and does not continue its
    // previous grant.
    void expect_no_vote() {
        nodes_.run_until(nodes_.times().take - milliseconds(100), [&] {
            EXPECT_FALSE(nodes_.votes(0)) << nodes_.now().count();
            return testing::Test::HasFailure();
        });
        EXPECT_FALSE(has_gone_on());
    }

    small_cluster nodes_;
};

TEST_F(lease_former, grant_is_resumed_by_the_last_node) {
    restart([&] { nodes_.run(restart_pause); });
    const auto took = nodes_.run_until(milliseconds(1000), [&] {
        // votequorum still counts the vote that the killed daemon cast. The new daemon must not
        // withdraw it.
        const vote_order& order = nodes_.at(0).vote();
        EXPECT_FALSE(order.ring.known() && order.vote == format::vote_state::no);
        return nodes_.votes(0);
    });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, milliseconds(200));
    EXPECT_TRUE(has_gone_on());
    nodes_.run(milliseconds(30'000));
    EXPECT_TRUE(nodes_.votes(0));
}

TEST_F(lease_former, grant_is_resumed_after_repeated_restarts) {
    for (int life = 0; life < 5; ++life) {
        restart([&] { nodes_.run(restart_pause); });
        nodes_.run(milliseconds(life * 10));
        nodes_.kill(0);
        nodes_.run(restart_pause);
        nodes_.restart(0);
        nodes_.run(milliseconds(500));
    }
    EXPECT_TRUE(has_gone_on());
}

// The other node may have obtained the grant in the meantime, or may have started a ballot.
TEST_F(lease_former, grant_ends_if_another_node_has_written_since) {
    restart([&] {
        nodes_.start(1);
        nodes_.run(nodes_.times().drop + milliseconds(500));
        nodes_.kill(1);
    });
    expect_no_vote();
}

// The other node's block becomes visible only after the new incarnation has encoded its first
// block.
TEST_F(lease_former, grant_ends_if_another_node_writes_before_our_block_is_confirmed) {
    const auto old = nodes_.slot_bytes(1);
    std::vector<std::byte> later;
    restart([&] {
        nodes_.start(1);
        nodes_.run(nodes_.times().drop + milliseconds(500));
        nodes_.kill(1);
        later = nodes_.slot_bytes(1);
        nodes_.overwrite(1, old);
    });
    ASSERT_NE(old, later);
    ASSERT_TRUE(
        nodes_.run_until(milliseconds(1000), [&] { return nodes_.at(0).block().sequence != 0; }));
    nodes_.overwrite(1, later);
    expect_no_vote();
}

TEST_F(lease_former, grant_ends_if_the_membership_has_changed) {
    restart([&] { nodes_.form_ring({0}, true); });
    expect_no_vote();
}

// After the daemon had saved its grant, another process wrote blocks in its name, for example the
// daemon in a clone of the virtual machine.
TEST_F(lease_former, grant_ends_if_the_saved_block_is_outdated) {
    const auto old = nodes_.kept(0);
    nodes_.run(milliseconds(2000));
    restart([&] { nodes_.kept(0) = old; });
    expect_no_vote();
}

TEST_F(lease_former, grant_ends_on_different_volumes) {
    restart([&] { nodes_.kept(0)->volumes.digest = 17; });
    expect_no_vote();
}

// A grant is not kept for a restart if other nodes are running: if the holder dies, one of them
// takes over at once.
TEST_F(lease_former, grant_is_not_saved_while_other_nodes_are_active) {
    small_cluster nodes(2);
    nodes.form_ring({0, 1}, false);
    nodes.run(milliseconds(30'000));
    ASSERT_TRUE(nodes.votes(0) && nodes.votes(1));
    EXPECT_FALSE(nodes.kept(0));
    EXPECT_FALSE(nodes.kept(1));
}

TEST_F(lease_former, grant_is_not_saved_by_a_daemon_that_stops) {
    nodes_.stop(0);
    EXPECT_FALSE(nodes_.kept(0));
}

TEST_F(lease_former, grant_is_not_saved_if_a_later_ballot_exists) {
    nodes_.start(1);
    nodes_.start(2);
    nodes_.form_ring({1, 2}, false);
    nodes_.run_until(milliseconds(60'000), [&] { return nodes_.votes(1); });
    EXPECT_FALSE(nodes_.kept(0));
}

TEST(silent_holder, is_replaced_without_a_duel_of_ballots) {
    for (int delay_ms = 0; delay_ms <= 6000; delay_ms += 500) {
        small_cluster cluster(3);
        cluster.form_ring({0, 1, 2}, false);
        ASSERT_TRUE(cluster.run_until(milliseconds(30000),
                                      [&] { return cluster.votes(1) && cluster.votes(2); }));
        for (const unsigned index : {1U, 2U}) {
            cluster.stop(index);
            cluster.run(milliseconds(1000));
        }
        cluster.start(1);
        cluster.start(2);
        cluster.run(milliseconds(delay_ms));
        cluster.kill(0);
        cluster.run(milliseconds(40000));
        EXPECT_TRUE(cluster.votes(1) && cluster.votes(2)) << delay_ms;
        EXPECT_LE(std::ranges::count(cluster.events(), lease_event::ballot_lost), 3) << delay_ms;
    }
}

}  // namespace
}  // namespace diskhb::quorumd::lease_former_tests
