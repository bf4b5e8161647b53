// SPDX-License-Identifier: BSD-3-Clause
// How the lease reacts when its clock stops for a while, or when one of its blocks disappears from
// the volume.
#include <gtest/gtest.h>

#include <algorithm>

#include "unit/quorum/lease/lease_cluster.hpp"

namespace diskhb::quorumd::lease_clock_tests {
namespace {

constexpr milliseconds a_while(5000);

class lonely_holder : public testing::Test {
  protected:
    // Each node is in a ring of its own; the first one holds the grant. Without a record, the other
    // one may take it.
    void SetUp() override {
        cluster_.set_features(0);
        cluster_.start(0);
        cluster_.start(1);
        cluster_.form_ring({0}, false);
        ASSERT_TRUE(cluster_.run_until(milliseconds(60000), [&] { return cluster_.votes(0); }));
        cluster_.form_ring({1}, false);
        cluster_.run(a_while);
        ASSERT_TRUE(cluster_.votes(0));
        ASSERT_FALSE(cluster_.votes(1));
    }
    bool has(lease_event event) const { return std::ranges::contains(cluster_.events(), event); }
    small_cluster cluster_{2};
};
class paused_holder : public lonely_holder, public testing::WithParamInterface<milliseconds> {};
INSTANTIATE_TEST_SUITE_P(for_, paused_holder,
                         testing::Values(milliseconds(60000), milliseconds(600000)));

TEST_P(paused_holder, has_no_vote_after_the_first_read_that_it_issues) {
    cluster_.pause(0);
    cluster_.run(GetParam());
    ASSERT_TRUE(cluster_.votes(1));
    cluster_.resume(0);
    // The first read to end may have been in flight when the node was paused, so the test waits for
    // the second.
    const std::size_t reads = cluster_.reads(0);
    milliseconds both(0);
    cluster_.run_until(milliseconds(10000), [&] { return cluster_.reads(0) >= reads + 2; });
    for (milliseconds passed(0); passed < 2 * GetParam(); passed += milliseconds(50)) {
        both += cluster_.votes(0) && cluster_.votes(1) ? milliseconds(50) : milliseconds(0);
        cluster_.run(milliseconds(50));
    }
    EXPECT_EQ(both.count(), 0);
    EXPECT_TRUE(cluster_.votes(1));
    EXPECT_FALSE(cluster_.votes(0));
}

// The paused node has seen no block of the other node's new incarnation, so it can compare neither
// sequences nor clocks.
TEST_F(lonely_holder, yields_at_once_to_the_grant_of_a_daemon_that_was_started_meanwhile) {
    cluster_.pause(0);
    cluster_.run(milliseconds(1000));
    cluster_.kill(1);
    cluster_.start(1);
    ASSERT_TRUE(cluster_.run_until(milliseconds(60000), [&] { return cluster_.votes(1); }));
    cluster_.run(a_while);
    cluster_.resume(0);
    const std::size_t reads = cluster_.reads(0);
    cluster_.run_until(milliseconds(10000), [&] { return cluster_.reads(0) >= reads + 2; });
    EXPECT_FALSE(cluster_.votes(0));
    EXPECT_TRUE(cluster_.votes(1));
    EXPECT_TRUE(has(lease_event::grant_overruled));
}

TEST_F(lonely_holder, notices_that_its_clock_stood_still) {
    cluster_.pause(0);
    cluster_.run(milliseconds(5000));
    EXPECT_FALSE(cluster_.votes(1));
    cluster_.resume(0);
    cluster_.run(milliseconds(1000));
    EXPECT_EQ(cluster_.at(0).counters().clock_standstills, 1U);
    EXPECT_TRUE(has(lease_event::clock_stood_still));
    // Only the clock of node 0 stopped, and only once.
    EXPECT_EQ(cluster_.at(1).counters().clock_standstills, 0U);
    EXPECT_TRUE(cluster_.run_until(milliseconds(60000),
                                   [&] { return cluster_.votes(0) || cluster_.votes(1); }));
    cluster_.run(milliseconds(60000));
    EXPECT_EQ(cluster_.at(0).counters().clock_standstills, 1U);
}

TEST_F(lonely_holder, does_not_mistake_slow_io_for_a_clock_standstill) {
    for (const unsigned index : {0U, 1U}) {
        cluster_.hang_disk(index, true);
        cluster_.run(milliseconds(20000));
        cluster_.hang_disk(index, false);
        cluster_.run(milliseconds(20000));
    }
    EXPECT_FALSE(has(lease_event::clock_stood_still));
}

// The clock of another node may measure 1'000'000 ns while ours measures 900'000 ns. Only a larger
// difference shows that our clock has stopped.
TEST(clock_witness, allows_for_a_slewed_clock) {
    clock_witness right;
    EXPECT_EQ(right.hear({7, 1'000, 500, 900}, 100), 0U);
    EXPECT_EQ(right.hear({7, 1'000 + 1'000'000, 0, 500 + 900'000}, 100), 0U);
    EXPECT_EQ(right.hear({7, 1'000 + 1'000'110, 0, 500 + 900'000}, 100), 99U);
}

TEST(clock_witness, accepts_any_clock_value) {
    clock_witness any;
    EXPECT_EQ(any.hear({7, UINT64_MAX, 500, 900}, 100), 0U);
    EXPECT_EQ(any.hear({7, 0, 600, 1'000}, 100), 0U);
    EXPECT_GT(any.hear({7, UINT64_MAX, 700, 1'000}, 100), 0U);
    // The clocks of two incarnations are not compared.
    EXPECT_EQ(any.hear({8, UINT64_MAX, 800, 1'100}, 100), 0U);
}

class vanished_block : public testing::Test {
  protected:
    void SetUp() override {
        cluster_.form_ring({0, 1}, false);
        ASSERT_TRUE(cluster_.run_until(milliseconds(60000),
                                       [&] { return cluster_.votes(0) && cluster_.votes(1); }));
        cluster_.run(a_while);
        ASSERT_EQ(cluster_.at(0).counters().blocks_disappeared, 0U);
    }
    // Returns how long the first node continues to vote, or nullopt if that is longer than `limit`.
    std::optional<milliseconds> vote_ends(milliseconds limit) {
        return cluster_.run_until(limit, [&] { return !cluster_.votes(0); });
    }
    milliseconds one_read() const { return cluster_.times().interval / 2 + milliseconds(30); }
    small_cluster cluster_{2};
};

TEST_F(vanished_block, ends_the_vote_when_an_old_block_reappears) {
    const auto old = cluster_.slot_bytes(0);
    cluster_.run(milliseconds(1000));
    // The block is overwritten halfway between two writes of the node.
    ASSERT_TRUE(cluster_.run_until(a_while, [&] { return cluster_.slot_bytes(0) != old; }));
    cluster_.run(milliseconds(100));
    cluster_.overwrite(0, old);
    EXPECT_LE(vote_ends(a_while).value_or(a_while), one_read());
    EXPECT_GE(cluster_.at(0).counters().blocks_disappeared, 1U);
    EXPECT_TRUE(cluster_.run_until(milliseconds(30000), [&] { return cluster_.votes(0); }));
}

TEST_F(vanished_block, ends_the_vote_when_the_slot_is_empty) {
    cluster_.overwrite(0, {});
    EXPECT_LE(vote_ends(a_while).value_or(a_while), one_read());
    EXPECT_EQ(cluster_.at(0).counters().blocks_disappeared, 1U);
}

TEST_F(vanished_block, is_waited_for_while_a_write_may_have_torn_it) {
    auto torn = cluster_.slot_bytes(0);
    torn.back() = std::byte{1};
    cluster_.overwrite(0, torn);
    cluster_.run(milliseconds(1000));
    EXPECT_TRUE(cluster_.votes(0));
    EXPECT_EQ(cluster_.at(0).counters().blocks_disappeared, 0U);
    // Now the block is damaged again after every write.
    const auto ended = cluster_.run_until(a_while, [&] {
        cluster_.overwrite(0, torn);
        return !cluster_.votes(0);
    });
    EXPECT_LE(ended.value_or(a_while), cluster_.times().margin + one_read());
    EXPECT_GE(cluster_.at(0).counters().blocks_disappeared, 1U);
}

}  // namespace
}  // namespace diskhb::quorumd::lease_clock_tests
