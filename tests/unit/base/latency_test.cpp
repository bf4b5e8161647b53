// SPDX-License-Identifier: BSD-3-Clause
#include "base/latency.hpp"

#include <gtest/gtest.h>

namespace diskhb::latency_tests {
namespace {

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t minute = 60'000 * ms;

TEST(recent_latency, forgets_slow_samples_after_twenty_minutes) {
    recent_latency latency;
    std::uint64_t now_ns = 77 * minute;
    for (int count = 0; count < 100; ++count) {
        latency.record(900 * ms, now_ns);
    }
    const auto end_ns = now_ns + 21 * minute;
    for (; now_ns < end_ns; now_ns += minute / 10) {
        latency.record(ms, now_ns);
        if (now_ns < 77 * minute + 9 * minute) {
            EXPECT_GE(latency.percentile_ns(0.99), 900 * ms);
        }
    }
    EXPECT_LT(latency.percentile_ns(0.99), 2 * ms);
    EXPECT_EQ(latency.most_ns(), ms);
}

TEST(recent_latency, keeps_nothing_from_before_a_long_silence) {
    recent_latency latency;
    latency.record(900 * ms, minute);
    EXPECT_GE(latency.percentile_ns(0.5), 900 * ms);
    latency.record(ms, 60 * minute);
    EXPECT_LT(latency.percentile_ns(0.99), 2 * ms);
}

TEST(recent_latency, leaves_out_the_time_in_which_a_volume_was_lost) {
    recent_latency latency;
    latency.record_io(90'000 * ms, minute);
    EXPECT_EQ(latency.percentile_ns(0.99), 0U);
    latency.record_io(1500 * ms, minute);
    latency.record_io(13'000 * ms, minute);
    EXPECT_LT(latency.percentile_ns(0.99), 2000 * ms);
}

}  // namespace
}  // namespace diskhb::latency_tests
