// SPDX-License-Identifier: BSD-3-Clause
#include "base/unslewed_time.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/clock.hpp"

namespace diskhb::unslewed_time_tests {
namespace {

struct kernel_clocks {
    std::int64_t operator()(clockid_t which) const {
        if (which == CLOCK_MONOTONIC_RAW) {
            return raw_ns;
        }
        return which == CLOCK_BOOTTIME ? slewed_ns + suspended_ns : slewed_ns;
    }
    std::int64_t raw_ns = 0;
    std::int64_t slewed_ns = 0;
    std::int64_t suspended_ns = 0;
};

TEST(unslewed_time, ignores_slewing_and_counts_suspend) {
    unslewed_time time;
    EXPECT_EQ(time.now_ns(kernel_clocks{1200, 1300, 0}), 1200U);
    EXPECT_EQ(time.now_ns(kernel_clocks{2400, 2400, 0}), 2400U);
    EXPECT_EQ(time.now_ns(kernel_clocks{3600, 3500, 50'000}), 53'600U);
}

TEST(unslewed_time, does_not_go_back_after_a_delay_between_its_reads) {
    unslewed_time time;
    EXPECT_EQ(time.now_ns(kernel_clocks{1000, 1000, 500}), 1500U);
    EXPECT_EQ(time.now_ns(kernel_clocks{1010, 1010, 300}), 1510U);
}

TEST(system_clock, is_the_raw_clock_plus_the_suspended_time) {
    const auto read_ns = [](clockid_t which) {
        timespec now{};
        ::clock_gettime(which, &now);
        return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
    };
    const system_clock clock;
    std::int64_t last_ns = 0;
    for (int round = 0; round < 1000; ++round) {
        const std::int64_t raw_ns = read_ns(CLOCK_MONOTONIC_RAW);
        const std::int64_t awake_ns = read_ns(CLOCK_MONOTONIC);
        const auto now_ns = static_cast<std::int64_t>(clock.now_ns());
        const std::int64_t suspended_max_ns = read_ns(CLOCK_BOOTTIME) - awake_ns;
        ASSERT_GE(now_ns, std::max(raw_ns, last_ns));
        ASSERT_LE(now_ns, read_ns(CLOCK_MONOTONIC_RAW) + suspended_max_ns);
        last_ns = now_ns;
    }
}

}  // namespace
}  // namespace diskhb::unslewed_time_tests
