// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/route_window.hpp"

#include <gtest/gtest.h>

namespace diskhb::ringd::route_window_tests {
namespace {

using namespace std::chrono_literals;

class route_window_test : public testing::Test {
  protected:
    bool send(std::uint32_t node_id = 2) {
        const bool may = window_.may_send(node_id, now_, [this](std::uint32_t) {
            ++looks_;
            return unread_;
        });
        if (may) {
            window_.on_sent();
        }
        return may;
    }
    route_window window_;
    std::chrono::nanoseconds now_ = 100s;
    std::uint64_t unread_ = 0;
    int looks_ = 0;
};

TEST_F(route_window_test, admits_packets_up_to_the_unread_limit) {
    for (std::uint64_t number = 0; number < route_window::unread_most; ++number) {
        ASSERT_TRUE(send());
    }
    EXPECT_FALSE(send());
    EXPECT_EQ(looks_, 1);
}

TEST_F(route_window_test, opens_again_when_the_node_has_read) {
    unread_ = route_window::unread_most;
    EXPECT_FALSE(send());
    unread_ = 0;
    EXPECT_FALSE(send());  // unread_ is looked up only once per look_interval
    now_ += route_window::look_interval;
    EXPECT_TRUE(send());
}

TEST_F(route_window_test, grows_only_by_what_the_node_reads_in_a_short_time) {
    // Returns the largest backlog in the last half of a second of a flood.
    const auto flood = [this](std::uint64_t read_in_a_millisecond) {
        std::uint64_t most = 0;
        for (int step = 0; step < 1000; ++step) {
            now_ += 1ms;
            unread_ -= std::min(unread_, read_in_a_millisecond);
            while (send()) {
                ++unread_;
            }
            most = step < 500 ? 0 : std::max(most, unread_);
        }
        return most;
    };
    EXPECT_EQ(flood(0), route_window::unread_most);
    EXPECT_EQ(flood(25), route_window::unread_most + 2000);
    EXPECT_EQ(flood(500), route_window::unread_most + route_window::earned_most);
    EXPECT_EQ(flood(10), route_window::unread_most + 800);
}

TEST_F(route_window_test, drops_nothing_of_a_stream_that_doubles_in_each_round_trip) {
    for (std::uint64_t flight = 10; flight < route_window::earned_most; flight *= 2) {
        for (; unread_ < flight; ++unread_) {
            ASSERT_TRUE(send()) << unread_ << " of " << flight;
        }
        now_ += 5ms;
        unread_ = 0;
    }
}

TEST_F(route_window_test, forgets_merged_packets_once_they_are_read) {
    ASSERT_TRUE(send());
    window_.on_sent(route_window::unread_most + 1);  // the first packet, once read, earns one
    unread_ = 1;
    now_ += 1ms;
    EXPECT_FALSE(send());
    unread_ = 0;
    now_ += 1ms;
    EXPECT_TRUE(send());
    unread_ = 20;  // of Corosync
    now_ += 1ms;
    EXPECT_TRUE(send());
}

TEST_F(route_window_test, is_not_closed_for_good_by_a_small_backlog_of_others) {
    ASSERT_TRUE(send());
    window_.on_sent(2 * route_window::unread_most);
    unread_ = 20;
    now_ += route_window::remembered_for - 1ms;
    EXPECT_FALSE(send());
    now_ += 1ms;
    EXPECT_TRUE(send());
}

TEST_F(route_window_test, rechecks_the_backlog_for_another_node) {
    unread_ = route_window::unread_most;
    EXPECT_FALSE(send(2));
    unread_ = 0;
    EXPECT_TRUE(send(3));
    EXPECT_EQ(looks_, 2);
}

}  // namespace
}  // namespace diskhb::ringd::route_window_tests
