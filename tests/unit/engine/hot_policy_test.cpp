// SPDX-License-Identifier: BSD-3-Clause
// Which work makes a receiver poll hot.
#include "engine/hot_policy.hpp"

#include <gtest/gtest.h>

namespace diskhb::engine {
namespace {

class hot_policy_test : public testing::Test {
  protected:
    static constexpr log::work_set token = log::work::totem | log::work::token;
    static constexpr log::work_set multicast = log::work::totem | log::work::multicast;
    static constexpr log::work_set other = log::work::other;

    hot_policy policy_{{.idle_ns = 2'000'000, .spare_ns = 50'000'000}};
};

TEST_F(hot_policy_test, does_not_hurry_a_token_that_is_often_unused) {
    for (int message = 0; message < 5; ++message) {
        EXPECT_FALSE(policy_.on_read(multicast | token, 4096, 0));
        EXPECT_FALSE(policy_.on_sent(log::work::totem, 0));
        EXPECT_FALSE(policy_.on_read(token, 0, 0));
    }
}

TEST_F(hot_policy_test, hurries_the_token_while_every_rotation_is_used) {
    EXPECT_FALSE(policy_.on_read(multicast | token, 0, 0));
    EXPECT_FALSE(policy_.on_read(multicast | token, 0, 0));
    EXPECT_FALSE(policy_.on_sent(multicast, 0));
    EXPECT_TRUE(policy_.on_read(token, 0, 0));
    EXPECT_TRUE(policy_.on_sent(log::work::totem, 0));
    EXPECT_TRUE(policy_.on_read(log::work::totem, 0, 0));  // the token for another node
    EXPECT_FALSE(policy_.on_read(0, 0, 0));
    EXPECT_FALSE(policy_.on_read(token, 0, 0));
}

TEST_F(hot_policy_test, hurries_the_first_rotation_of_a_token_that_was_held) {
    constexpr std::uint64_t later_ns = hot_policy::held_ns + 1;
    EXPECT_FALSE(policy_.on_read(0, 0, later_ns));
    EXPECT_TRUE(policy_.on_sent(log::work::totem, later_ns));
    EXPECT_TRUE(policy_.on_read(log::work::totem, 0, later_ns));
    EXPECT_FALSE(policy_.on_read(token, 0, later_ns));
}

TEST_F(hot_policy_test, hurries_the_token_while_nodes_answer_each_other) {
    policy_.on_work_of(1, multicast, 0);
    policy_.on_work_of(1, multicast, 0);
    policy_.on_work_of(2, token, 0);
    EXPECT_FALSE(policy_.on_read(token, 0, 0));
    policy_.on_work_of(2, multicast, 0);
    EXPECT_TRUE(policy_.on_read(token, 0, hot_policy::dialogue_ns - 1));
    policy_.on_work_of(1, multicast, hot_policy::dialogue_ns);  // too late for an answer
    EXPECT_FALSE(policy_.on_read(token, 0, hot_policy::dialogue_ns));
}

TEST_F(hot_policy_test, is_hot_only_while_other_traffic_goes_both_ways) {
    for (int write = 0; write < 100; ++write) {
        EXPECT_EQ(policy_.on_sent(other, 0), write < hot_policy::one_way_max);
    }
    for (int read = 0; read < 100; ++read) {
        EXPECT_EQ(policy_.on_read(other, 0, 0), read < hot_policy::one_way_max);
    }
    for (int request = 0; request < 100; ++request) {
        EXPECT_TRUE(policy_.on_sent(other, 0));
        EXPECT_TRUE(policy_.on_read(other, 0, 0));
    }
}

TEST_F(hot_policy_test, keeps_up_with_bulk_traffic_but_not_with_probes) {
    for (int read = 0; read < 100; ++read) {
        EXPECT_TRUE(policy_.on_read(other, hot_policy::bulk_bytes, 0));
    }
    EXPECT_FALSE(policy_.on_read(log::work::multicast, hot_policy::bulk_bytes, 0));
}

TEST_F(hot_policy_test, is_hot_for_all_work_with_slower_polls_or_without_spare_polling) {
    EXPECT_TRUE(hot_policy({.idle_ns = 3'000'000, .spare_ns = 50'000'000}).on_read(token, 0, 0));
    EXPECT_TRUE(hot_policy({.idle_ns = 2'000'000}).on_sent(log::work::totem, 0));
}

}  // namespace
}  // namespace diskhb::engine
