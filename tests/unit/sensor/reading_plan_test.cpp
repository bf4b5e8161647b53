// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/reading_plan.hpp"

#include <gtest/gtest.h>

namespace diskhb::sensor::reading_plan_tests {
namespace {

using namespace std::chrono_literals;

// A host on which something changes in each step.
class reading_plan_test : public testing::Test {
  protected:
    void live(std::chrono::milliseconds duration) {
        wholes = ports = 0;
        for (const auto end = now + duration; now < end; now += 100ms) {
            plan.want();
            if (plan.begin_whole(now)) {
                ++wholes;
                ends_at = now + cost;
            }
            if (ends_at && *ends_at < now + 20ms) {
                plan.end_whole(is_whole_sound, cost, now);
                ends_at.reset();
            }
            if (plan.are_ports_due(now)) {
                read_ports();
            }
        }
    }
    void read_ports() {
        ++ports;
        if (are_ports_sound) {
            plan.take_ports(links, now);
        } else {
            plan.miss_ports(is_stalled, now);
        }
    }
    bool is_blind() const { return plan.is_blind(now); }

    reading_plan plan;
    reading_plan::time now = 100s;
    reading_plan::time cost = 1ms;
    std::optional<reading_plan::time> ends_at;
    std::size_t links = 10;
    bool is_whole_sound = true;
    bool are_ports_sound = true;
    bool is_stalled = false;
    unsigned wholes = 0;
    unsigned ports = 0;
};

TEST_F(reading_plan_test, reads_a_small_host_whole_at_each_change_and_only_then) {
    EXPECT_TRUE(is_blind());
    live(10s);
    EXPECT_EQ(wholes, 100U);
    EXPECT_FALSE(is_blind() || plan.begin_whole(now) || plan.are_ports_due(now));
}

TEST_F(reading_plan_test, rations_slow_readings_and_follows_the_carrier_meanwhile) {
    cost = 1s;
    live(2s);
    live(300s);
    EXPECT_EQ(wholes, 3U);
    EXPECT_EQ(ports, 3000U);
    links = 5000;
    live(10s);
    EXPECT_EQ(ports, 20U);
    EXPECT_FALSE(is_blind());
}

TEST_F(reading_plan_test, forgives_one_failure_but_not_a_series) {
    for (bool* const is_sound : {&is_whole_sound, &are_ports_sound}) {
        live(2s);
        ASSERT_FALSE(is_blind());
        *is_sound = false;
        live(200ms);
        EXPECT_FALSE(is_blind());
        live(100ms);
        EXPECT_TRUE(is_blind());
        *is_sound = true;
    }
    live(2s);
    EXPECT_FALSE(is_blind());
}

TEST_F(reading_plan_test, pauses_after_failures) {
    are_ports_sound = false;
    live(60s);
    EXPECT_LT(ports, 45U);
    is_whole_sound = false;
    live(60s);
    EXPECT_LT(wholes, 45U);
}

TEST_F(reading_plan_test, is_blind_at_once_in_a_stall) {
    live(1s);
    are_ports_sound = false;
    is_stalled = true;
    live(100ms);
    EXPECT_TRUE(is_blind());
}

TEST_F(reading_plan_test, is_blind_while_a_reading_does_not_end) {
    live(1s);
    cost = 1h;
    live(reading_plan::overdue_after);
    EXPECT_FALSE(is_blind());
    live(1min);
    EXPECT_TRUE(is_blind());
    EXPECT_EQ(wholes, 0U);
}

}  // namespace
}  // namespace diskhb::sensor::reading_plan_tests
