// SPDX-License-Identifier: BSD-3-Clause
// When the receiver next reads the node table.
#include "engine/poll_policy.hpp"

#include <gtest/gtest.h>

namespace diskhb::engine::poll_policy_tests {
namespace {

constexpr std::uint64_t us = 1000;
constexpr poll_options settings{20 * us, 2000 * us, 10'000 * us};

TEST(poll_policy, polls_often_while_data_flows) {
    poll_policy poll(settings);
    poll.on_activity(1000 * us);
    const auto next = poll.next_ns(1000 * us, 1010 * us);
    EXPECT_LE(next, 1030 * us);
    EXPECT_GE(next, 1010 * us);
    EXPECT_FALSE(poll.is_idle());
}

TEST(poll_policy, backs_off_to_the_idle_interval_and_stays_there) {
    poll_policy poll(settings);
    std::uint64_t at = 5000 * us;
    std::uint64_t last_interval = 0;
    for (int round = 0; round < 12; ++round) {
        const auto next = poll.next_ns(at, at + 5 * us);
        EXPECT_GE(next - at, last_interval);
        last_interval = next - at;
        at = next;
    }
    EXPECT_EQ(last_interval, settings.idle_ns);
    EXPECT_TRUE(poll.is_idle());
}

TEST(poll_policy, measures_idle_intervals_between_issues_regardless_of_read_latency) {
    poll_policy poll(settings);
    std::uint64_t at = 5000 * us;
    for (int round = 0; round < 12; ++round) {
        at = poll.next_ns(at, at);
    }
    EXPECT_EQ(poll.next_ns(at, at + 3000 * us), at + settings.idle_ns);
    EXPECT_EQ(poll.next_ns(at, at + 30'000 * us), at + 30'000 * us);
}

TEST(poll_policy, is_hot_again_at_the_first_activity) {
    poll_policy poll(settings);
    for (int round = 0; round < 12; ++round) {
        poll.next_ns(1, 1);
    }
    EXPECT_TRUE(poll.is_idle());
    poll.on_activity(9000 * us);
    EXPECT_LE(poll.next_ns(9000 * us, 9001 * us), 9021 * us);
    EXPECT_FALSE(poll.is_idle());
}

TEST(poll_policy, backs_off_after_a_write_of_our_stream_unless_a_peer_sends) {
    poll_policy poll(settings);
    for (std::uint64_t at = 1000 * us; at < 5000 * us; at += 1000 * us) {
        poll.on_work(0, log::work::data | log::work::stream, false, at);
        EXPECT_EQ(poll.next_ns(at, at), at + 100 * us);
        EXPECT_EQ(poll.next_ns(at, at), at + 200 * us);
    }
    poll.on_work(1, log::work::data, true, 5000 * us);
    poll.on_work(0, log::work::data | log::work::stream, false, 5000 * us);
    EXPECT_EQ(poll.next_ns(5000 * us, 5000 * us), 5020 * us);
}

// Polls for this long without news, and returns the time of the next poll.
std::uint64_t idle_for(poll_policy& poll, std::uint64_t at_ns, std::uint64_t duration_ns) {
    for (const std::uint64_t end_ns = at_ns + duration_ns; at_ns < end_ns;) {
        at_ns = poll.next_ns(at_ns, at_ns);
    }
    return at_ns;
}

TEST(poll_policy, is_spare_only_when_no_work_has_come_for_the_work_time) {
    constexpr std::uint64_t ms = 1000 * us;
    poll_policy poll({20 * us, 2 * ms, 2 * ms, 50 * ms, 2000 * ms});
    poll.on_activity(ms);
    std::uint64_t at = idle_for(poll, ms, 1990 * ms);
    EXPECT_EQ(poll.interval_ns(), 2 * ms);
    EXPECT_FALSE(poll.is_spare());
    at = idle_for(poll, at, 200 * ms);
    EXPECT_EQ(poll.interval_ns(), 50 * ms);
    EXPECT_TRUE(poll.is_spare());

    poll.hurry(at);
    EXPECT_EQ(poll.next_ns(at, at), at + 20 * us);
    at = idle_for(poll, at, 200 * ms);
    EXPECT_EQ(poll.interval_ns(), 50 * ms);

    poll.stay_at_work(at);
    EXPECT_EQ(poll.next_ns(at, at), at + 2 * ms);
}

TEST(poll_policy, never_polls_slower_when_hot_than_when_idle) {
    poll_policy poll({100'000 * us, 2000 * us, 10'000 * us});
    poll.on_activity(1);
    EXPECT_LE(poll.next_ns(1, 2), 2 + 10'000 * us);
}

}  // namespace
}  // namespace diskhb::engine::poll_policy_tests
