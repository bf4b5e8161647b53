// SPDX-License-Identifier: BSD-3-Clause
// How often a receiver with a budget polls, in virtual time.
#include <gtest/gtest.h>

#include <vector>

#include "engine/poll_policy.hpp"

namespace diskhb::engine::poll_budget_tests {
namespace {

constexpr std::uint64_t us = 1000;
constexpr std::uint64_t ms = 1000 * us;
constexpr std::uint64_t second = 1000 * ms;

// The settings of diskhbd.
constexpr poll_options budgeted{30 * us, 0, 20 * ms, 50 * ms, 2 * second, 50 * us, 125 * ms};

class poll_budget : public testing::Test {
  protected:
    // A node that writes such frames at regular intervals.
    struct source {
        format::slot_index slot = 0;
        log::work_set work = 0;
        std::uint64_t every_ns = 0;
        std::uint64_t next_ns = 0;
    };
    struct polls {
        unsigned all = 0;
        unsigned empty = 0;
        std::uint64_t longest_ns = 0;  // between two
    };

    void add(format::slot_index slot, log::work_set work, std::uint64_t every_ns,
             std::uint64_t first_ns = 0) {
        sources_.push_back({slot, work, every_ns, now_ns_ + first_ns});
    }
    polls run(std::uint64_t duration_ns) {
        polls counted;
        for (const std::uint64_t end_ns = now_ns_ + duration_ns; now_ns_ < end_ns;) {
            const std::uint64_t issued_ns = now_ns_;
            now_ns_ += read_ns_;
            const bool has_data = take_frames(issued_ns);
            policy_.pay({read_ns_, ios_, nodes_, has_data}, now_ns_);
            now_ns_ = policy_.next_ns(issued_ns, now_ns_);
            ++counted.all;
            counted.empty += has_data ? 0 : 1;
            counted.longest_ns = std::max(counted.longest_ns, now_ns_ - issued_ns);
        }
        return counted;
    }
    polls settled_second() {
        run(3 * second);
        return run(second);
    }
    void add_dialogue(std::uint64_t every_ns) {
        add(1, log::work::data, every_ns);
        add(2, log::work::data, every_ns, every_ns / 2);
    }

    poll_policy policy_{budgeted};
    std::vector<source> sources_;
    std::uint64_t now_ns_ = 100 * second;
    std::uint64_t read_ns_ = 50 * us;
    std::uint64_t ios_ = 1;
    std::size_t nodes_ = 3;
    bool is_bulk_ = false;

  private:
    bool take_frames(std::uint64_t issued_ns) {
        bool has_data = false;
        for (source& each : sources_) {
            if (each.next_ns <= issued_ns) {
                each.next_ns += ((issued_ns - each.next_ns) / each.every_ns + 1) * each.every_ns;
                policy_.on_work(each.slot, each.work, is_bulk_, now_ns_);
                has_data = has_data || log::has_data(each.work);
            }
        }
        return has_data;
    }
};

TEST_F(poll_budget, is_spare_with_keepalives_and_at_work_with_probes) {
    add(1, log::work::leading, 10 * ms);
    EXPECT_EQ(settled_second().all, 20U);
    EXPECT_TRUE(policy_.is_spare());
    add(2, log::work::probe, 10 * ms);
    EXPECT_EQ(settled_second().all, 50U);
    EXPECT_FALSE(policy_.is_spare());
}

TEST_F(poll_budget, polls_little_for_rare_filler_and_briskly_for_filler_that_moves) {
    add(1, log::work::filler, 200 * ms);
    EXPECT_LE(settled_second().all, 100U);
    add(2, log::work::filler, ms);
    EXPECT_EQ(settled_second().all, 500U);
}

TEST_F(poll_budget, does_not_hurry_for_a_stream_in_one_direction_unless_it_is_bulk) {
    add(1, log::work::data, 100 * us);
    EXPECT_EQ(settled_second().all, 500U);
    is_bulk_ = true;
    EXPECT_GT(settled_second().all, 3000U);
}

TEST_F(poll_budget, polls_faster_the_faster_the_nodes_take_turns) {
    add_dialogue(40 * ms);
    EXPECT_EQ(settled_second().all, 500U);
    sources_.clear();
    add_dialogue(8 * ms);
    EXPECT_GT(settled_second().all, 900U);
}

TEST_F(poll_budget, limits_the_empty_polls_at_any_rate_of_data) {
    for (std::uint64_t every_ns = 100 * us; every_ns < second; every_ns += every_ns / 2) {
        sources_.clear();
        add_dialogue(every_ns);
        nodes_ = 2;
        EXPECT_LE(settled_second().empty, 1400U) << every_ns;
        nodes_ = 8;
        EXPECT_LE(settled_second().empty, 520U) << every_ns;
    }
}

TEST_F(poll_budget, leaves_a_slow_volume_to_the_writers) {
    add(1, log::work::filler, ms);
    read_ns_ = 20 * ms;
    EXPECT_NEAR(settled_second().all, 17, 1);
    read_ns_ = 50 * us;
    EXPECT_EQ(settled_second().all, 500U);
}

TEST_F(poll_budget, reads_a_sound_volume_without_a_pause_while_an_answer_is_due) {
    add_dialogue(8 * ms);
    read_ns_ = 1300 * us;
    EXPECT_GE(settled_second().all, 700U);
    EXPECT_EQ(empty_poll_price_ns(2, 3 * ms), 9 * ms);
}

TEST_F(poll_budget, is_not_slowed_by_one_stall) {
    add(1, log::work::filler, ms);
    run(second);
    read_ns_ = second;
    run(1);
    read_ns_ = 50 * us;
    EXPECT_LE(run(second).longest_ns, 2 * ms);
}

TEST_F(poll_budget, pays_for_writes_and_log_reads_too) {
    poll_options settings = budgeted;
    settings.io_price_ns = second / 300;
    policy_ = poll_policy(settings);
    add_dialogue(ms);
    ios_ = 3;
    EXPECT_NEAR(settled_second().all, 100, 1);
}

// Otherwise, frames would expire and live peers would seem silent.
TEST_F(poll_budget, never_waits_longer_than_the_slowest_interval) {
    add_dialogue(ms);
    ios_ = 1'000'000;
    EXPECT_EQ(settled_second().longest_ns, 125 * ms);
    ios_ = 1;
    run(125 * ms);
    EXPECT_LE(run(second).longest_ns, 2 * ms);
}

TEST_F(poll_budget, stretches_no_interval_unless_it_may) {
    poll_options settings = budgeted;
    settings.idle_ns = 100 * us;
    settings.slowest_ns = 0;
    policy_ = poll_policy(settings);
    add(1, log::work::filler, ms);
    EXPECT_EQ(settled_second().longest_ns, 100 * us);
}

TEST_F(poll_budget, wakes_only_for_work_that_shortens_the_interval) {
    settled_second();
    EXPECT_EQ(policy_.wakes_for(0), log::work::any);
    add(1, log::work::filler, ms);
    settled_second();
    EXPECT_EQ(policy_.wakes_for(0), log::work::data);
    policy_.on_work(0, log::work::data, false, now_ns_);
    EXPECT_EQ(policy_.wakes_for(0), 0U);
}

}  // namespace
}  // namespace diskhb::engine::poll_budget_tests
