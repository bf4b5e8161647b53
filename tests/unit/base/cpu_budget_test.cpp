// SPDX-License-Identifier: BSD-3-Clause
#include "base/cpu_budget.hpp"

#include <gtest/gtest.h>

namespace diskhb::cpu_budget_tests {
namespace {

class cpu_budget_test : public testing::Test {
  protected:
    static constexpr std::uint64_t ms = 1'000'000;

    // One turn of a thread's loop. Returns the pause that the budget has added.
    std::uint64_t turn(std::uint64_t busy_ns, std::uint64_t idle_ns = 0) {
        used_ns_ += busy_ns;
        now_ns_ += busy_ns;
        std::uint64_t pause_ns = 0;
        if (budget_.is_due(now_ns_)) {
            ++checks_;
            pause_ns = budget_.step(used_ns_, now_ns_);
        }
        now_ns_ += pause_ns + idle_ns;
        return pause_ns;
    }

    cpu_budget budget_;
    std::uint64_t used_ns_ = 0;
    std::uint64_t now_ns_ = 1000 * ms;
    unsigned checks_ = 0;
};

TEST_F(cpu_budget_test, holds_a_thread_that_never_sleeps_to_half_of_a_processor) {
    for (const std::uint64_t busy_ns : {ms / 100, ms, 5 * ms}) {
        const std::uint64_t used_before = used_ns_;
        const std::uint64_t began = now_ns_;
        while (now_ns_ - began < 2000 * ms) {
            turn(busy_ns);
        }
        EXPECT_NEAR(static_cast<double>(used_ns_ - used_before), 1000.0 * ms, 20.0 * ms);
    }
}

TEST_F(cpu_budget_test, never_delays_a_thread_below_its_share_and_seldom_reads_the_clock) {
    for (unsigned count = 0; count < 1000; ++count) {
        ASSERT_EQ(turn(4 * ms / 10, 6 * ms / 10), 0U);
    }
    EXPECT_LE(checks_, 101U);
}

TEST_F(cpu_budget_test, slows_polling_only_while_the_thread_is_loaded) {
    for (const std::uint64_t idle_ns : {ms, ms / 2, ms}) {
        for (unsigned count = 0; count < 100; ++count) {
            turn(ms / 10, idle_ns);
        }
        EXPECT_EQ(budget_.shortest_wait_ns() != 0, idle_ns < ms);
    }
}

TEST_F(cpu_budget_test, saves_up_no_more_than_a_burst) {
    turn(0, 60'000 * ms);
    while (turn(ms / 10) == 0) {
    }
    EXPECT_NEAR(static_cast<double>(used_ns_), cpu_budget::burst_ns, ms);
}

TEST_F(cpu_budget_test, makes_one_short_pause_after_the_processor_has_stopped) {
    turn(0);
    EXPECT_LE(turn(3000 * ms), 10 * ms);
    EXPECT_EQ(turn(ms / 10, ms) + turn(ms / 10, ms), cpu_budget::pause_ns_min);
}

}  // namespace
}  // namespace diskhb::cpu_budget_tests
