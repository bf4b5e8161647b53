// SPDX-License-Identifier: BSD-3-Clause
// When clock_watch accepts a peer's evidence that our clock has stopped.
#include "log/clock_watch.hpp"

#include <gtest/gtest.h>

namespace diskhb::log::clock_watch_tests {
namespace {

constexpr std::uint64_t second = 1'000'000'000;

TEST(clock_watch, raises_the_floor_to_the_latest_evidence) {
    clock_watch watch;
    EXPECT_EQ(watch.floor_ns(), 0U);
    EXPECT_TRUE(watch.on_testimony(1, 5 * second));
    EXPECT_EQ(watch.floor_ns(), 5 * second);
    EXPECT_TRUE(watch.on_testimony(
        2, 4 * second));  // another peer's block, which was read before the last one
    EXPECT_EQ(watch.floor_ns(), 5 * second);
}

TEST(clock_watch, limits_the_cost_of_a_jumping_clock_to_a_few_reads_per_minute) {
    clock_watch watch;
    std::uint64_t believed = 0;
    for (std::uint64_t beat = 1; beat <= 6000; ++beat) {  // ten minutes with ten beats a second
        believed += watch.on_testimony(3, beat * second / 10) ? 1 : 0;
    }
    EXPECT_EQ(believed, 10 * clock_watch::testimonies_most);
    // The evidence of another peer is still accepted.
    EXPECT_TRUE(watch.on_testimony(4, 601 * second));
    EXPECT_EQ(watch.floor_ns(), 601 * second);
}

}  // namespace
}  // namespace diskhb::log::clock_watch_tests
