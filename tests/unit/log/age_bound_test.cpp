// SPDX-License-Identifier: BSD-3-Clause
// The upper bound on the age of a frame, computed without comparing two clocks.
#include "log/age_bound.hpp"

#include <gtest/gtest.h>

#include <tuple>

namespace diskhb::log::age_bound_tests {
namespace {

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t second = 1000 * ms;

// A writer, and a reader ("we") of its blocks. The writer's clock is one hour ahead of ours and
// runs `rate_` times as fast. All arguments are times in ms by our clock: `encoded` is when the
// writer encoded a block, `unseen` when we issued the last read that did not return this block, and
// `seen` when a read first returned it.
class age_bound_test : public testing::Test {
  protected:
    std::uint64_t theirs(double at_ms) const {
        return static_cast<std::uint64_t>(3600e9 + at_ms * 1e6 * rate_);
    }
    static std::uint64_t ours(double at_ms) { return static_cast<std::uint64_t>(at_ms * 1e6); }

    void first_block(double encoded_ms, double unseen_ms, double seen_ms) {
        age_.restart(theirs(encoded_ms), ours(unseen_ms), ours(seen_ms));
    }
    bool next_block(double encoded_ms, double unseen_ms, double seen_ms) {
        return age_.advance(theirs(encoded_ms), ours(unseen_ms), ours(seen_ms));
    }
    double age_ms(double submitted_ms, double now_ms) const {
        return static_cast<double>(age_.of(theirs(submitted_ms), ours(now_ms))) / 1e6;
    }

    double rate_ = 1.0;
    age_bound age_;
};

TEST_F(age_bound_test, adds_the_writer_delay_to_the_reader_delay) {
    first_block(1000, 999.9, 1000.1);
    next_block(1000.3, 1000.2, 1000.4);
    next_block(1010, 1009, 1010.1);
    // The frame was submitted 4 ms before its block was encoded. The read at 1009 did not return
    // the block yet, so at 1020 the block is at most 11 ms old.
    EXPECT_NEAR(age_ms(1006, 1020), 4 + 11, 0.4);
}

TEST_F(age_bound_test, is_never_less_than_the_true_age) {
    first_block(1000, 999, 1001);
    for (double at = 1010; at < 2000; at += 10) {
        next_block(at, at - 1, at + 1.5);
        EXPECT_GE(age_ms(at - 3, at + 2), 5 - 1e-3) << at;
    }
}

// In each gap of 400 ms between two blocks, a clock can stop for 16 ms unnoticed.
TEST_F(age_bound_test, adds_the_delay_that_long_gaps_since_a_frame_can_hide) {
    first_block(1000, 999, 1000.5);
    for (double at = 1400; at <= 9000; at += 400) {
        next_block(at, at - 1, at + 0.5);
    }
    EXPECT_GE(age_ms(8990, 9001), 11 + 16 - 1e-3);
    EXPECT_GE(age_ms(5010, 9001), 3991 + 10 * 16 - 1e-3);
}

TEST_F(age_bound_test, detects_a_hung_write_without_comparing_clocks) {
    first_block(1000, 999, 1001);
    next_block(1100, 1099, 1101);
    // The block is encoded at 1200, and then the device hangs for ten seconds.
    next_block(1200, 11199, 11201);
    EXPECT_GT(age_ms(1199, 11201), 9'800);
    EXPECT_LE(age_ms(1199, 11201), 10'200 + 400);  // 400: 4 % of 10 s, as clock rates may differ
    // Frames submitted after the hang are young again. For the first block after the hang, the
    // bound still includes the tolerance of 4 %.
    next_block(11205, 11204, 11206);
    EXPECT_LT(age_ms(11204, 11207), 10 + 400);
    next_block(11215, 11214, 11216);
    EXPECT_LT(age_ms(11214, 11217), 10);
}

TEST_F(age_bound_test, does_not_assume_that_the_first_delay_is_zero) {
    // The first block became visible after 10 s, the second one after 9 s. They were encoded 10 s
    // apart and seen 9 s apart, so comparing the two intervals reveals no delay.
    first_block(0, 9'999, 10'000);
    next_block(10'001, 18'999, 19'000);
    EXPECT_GE(age_ms(10'000, 19'001), 9'000);
}

TEST_F(age_bound_test, trusts_no_age_before_the_second_block_after_our_own_start) {
    age_.restart(theirs(0), 0, ours(10'000));
    EXPECT_GT(age_ms(0, 10'000), 1e9);
    // The first block may have been visible long before we started, so the second one may be old,
    // too.
    next_block(100, 10'005, 10'010);
    EXPECT_GT(age_ms(100, 10'010), 1e9);
    // A writer encodes a block only after its previous write has ended. The previous block was not
    // visible at 10'005, so this one was encoded after 10'005.
    next_block(10'012, 10'011, 10'013);
    EXPECT_LT(age_ms(10'011, 10'014), 12 + 400);  // 400: 4 % of 10 s, as clock rates may differ
    next_block(10'022, 10'021, 10'023);
    EXPECT_LT(age_ms(10'021, 10'024), 12);
}

TEST_F(age_bound_test, finds_frames_fresh_when_clocks_run_at_rates_two_percent_apart) {
    for (const double rate : {0.981, 0.99, 1.01, 1.019}) {
        rate_ = rate;
        first_block(1000, 999, 1001);
        next_block(1002, 1001, 1003);
        double worst_ms = 0;
        for (double at = 1100; at < 600'000; at += 100) {
            next_block(at, at - 1, at + 1);
            worst_ms = std::max(worst_ms, age_ms(at - 1, at + 2));
        }
        EXPECT_LT(worst_ms, 10) << rate;
    }
}

TEST_F(age_bound_test, treats_a_frame_with_a_future_timestamp_as_infinitely_old) {
    first_block(1000, 999, 1001);
    next_block(1002, 1001, 1003);
    EXPECT_EQ(age_.of(theirs(1003), ours(1004)), UINT64_MAX);
}

TEST_F(age_bound_test, survives_any_clock_value_on_a_volume) {
    for (const std::uint64_t clock : {std::uint64_t{0}, std::uint64_t{1}, UINT64_MAX / 2,
                                      UINT64_MAX / 2 + 1, UINT64_MAX - 1, UINT64_MAX}) {
        age_.restart(clock, second, second + ms);
        for (std::uint64_t at = 2; at < 40; ++at) {
            std::ignore = age_.advance(at % 2 == 0 ? clock ^ (UINT64_MAX / 2) : ~clock, at * second,
                                       at * second + ms);
            EXPECT_GE(age_.of(0, at * second + ms), second);
        }
    }
}

// Blocks read from a replica: they may arrive late and in any order. The clocks are those of
// age_bound_test. The argument of echo() is the time at which we encoded the beat that the last
// block acknowledges.
class copied_age_test : public age_bound_test {
  protected:
    copied_age_test() { age_ = age_bound(block_source::copy); }
    void echo(double encoded_ms) { age_.on_echo(ours(encoded_ms)); }
};

TEST_F(copied_age_test, trusts_no_age_before_the_first_echo) {
    first_block(1000, 999, 1001);
    for (double at = 1001; at < 1100; ++at) {
        next_block(at, at - 0.1, at + 0.1);
        EXPECT_GT(age_ms(at, at + 0.1), 1e9);
    }
    echo(1050);
    EXPECT_NEAR(age_ms(1098, 1100), 1 + 50, 0.1);
}

TEST_F(copied_age_test, is_never_less_than_the_true_age_whatever_the_lag) {
    for (const double rate : {0.981, 1.0, 1.019}) {
        rate_ = rate;
        age_ = age_bound(block_source::copy);
        const auto lag = [](double at) { return at < 60'000 ? 5'000.0 : 30.0; };
        first_block(0, 0, lag(0));
        // Our beats reach the writer with the same lag as its blocks reach us. Each block echoes
        // the last beat that the writer has read.
        for (double at = 100; at < 120'000; at += 100) {
            const double seen = at + lag(at);
            next_block(at, seen - 1, seen);
            if (at > 5'000) {
                echo(at - lag(at));
            }
            const double age = age_ms(at - 3, seen + 2);
            EXPECT_GE(age, lag(at) + 5 - 0.1) << at;
            if (at > 66'000) {
                EXPECT_LE(age, 2 * 30 + 6) << at;
            }
        }
    }
}

TEST_F(copied_age_test, does_not_let_a_constant_lag_fade) {
    first_block(0, 0, 1'000);
    for (double at = 100; at < 1'000'000; at += 100) {
        next_block(at, at + 999, at + 1'000);
        echo(at - 1'000);
    }
    EXPECT_GE(age_ms(999'900, 1'000'900), 1'000);
}

TEST_F(copied_age_test, keeps_the_best_echo_of_an_incarnation_allowing_for_drift) {
    first_block(1000, 999, 1001);
    next_block(1002, 1001, 1003);
    echo(1001);
    // After ten seconds without a newer echo, the bound exceeds the true age by 1 ms plus 2 % of
    // the ten seconds.
    for (double at = 1'102; at <= 11'002; at += 100) {
        next_block(at, at + 7, at + 8);
    }
    EXPECT_NEAR(age_ms(11'002, 11'010), 8 + 1 + 200, 0.5);
    // A new incarnation has echoed nothing yet, so the age of its frames is unknown.
    first_block(12'000, 11'999, 12'001);
    EXPECT_GT(age_ms(12'000, 12'001), 1e9);
}

TEST_F(copied_age_test, never_dates_a_block_later_than_it_was_seen) {
    first_block(1000, 999, 1001);
    next_block(1002, 1001, 1003);
    echo(1002);
    // According to the writer's clock, this block was encoded 7 ms after we saw it. That is within
    // tolerance_ns, so it does not count as a stopped clock.
    EXPECT_FALSE(next_block(1012, 1004, 1005));
    EXPECT_EQ(age_.encoded_after_ns(), ours(1005));
    next_block(1006, 1006, 1007);  // the writer's clock has gone back
    EXPECT_EQ(age_.encoded_after_ns(), ours(1005));
}

TEST_F(age_bound_test, uses_the_lower_of_the_two_bounds_on_a_shared_volume) {
    age_.restart(theirs(0), 0, ours(10'000));
    next_block(100, 10'005, 10'010);
    EXPECT_GT(age_ms(101, 10'010), 1e9);
    next_block(110, 10'019, 10'020);
    // The writer encoded this block after 10'005, when the previous block was not visible yet.
    EXPECT_NEAR(age_ms(110, 10'020), 15, 0.1);
    age_.on_echo(ours(10'012));
    EXPECT_NEAR(age_ms(110, 10'020), 8, 0.1);
}

// Our clock stops, like that of a paused virtual machine: it advances by 20 ms while the writer's
// clock advances by 60 s. All times are by our clock. After the pause, the writer's clock is 59'980
// ms further ahead of ours than before.
class standstill_test : public testing::TestWithParam<block_source> {
  protected:
    static constexpr double paused_ms = 59'980;

    // Processes a block that was encoded at `at_ms` by our clock and echoes a beat that we encoded
    // 5 ms earlier. Returns whether the block shows that our clock has stopped.
    bool block(double at_ms, double ahead_ms = 0) {
        const bool stood_still =
            age_.advance(time(3'600'000 + at_ms + ahead_ms), time(at_ms), time(at_ms + 1));
        age_.on_echo(time(at_ms - 5));
        return stood_still;
    }
    double age_ms(double submitted_ms, double now_ms, double ahead_ms) const {
        return static_cast<double>(
                   age_.of(time(3'600'000 + submitted_ms + ahead_ms), time(now_ms))) /
               1e6;
    }
    static std::uint64_t time(double at_ms) { return static_cast<std::uint64_t>(at_ms * 1e6); }
    void meet() {
        age_.restart(time(3'600'000 + 1000), time(1000), time(1001));
        for (double at = 1010; at < 2000; at += 10) {
            EXPECT_FALSE(block(at)) << at;
        }
        EXPECT_LT(age_ms(1989, 1992, 0), 20);
    }

    age_bound age_{GetParam()};
};

TEST_P(standstill_test, is_detected_from_an_impossibly_young_block) {
    meet();
    EXPECT_TRUE(block(2010, paused_ms));
    // The block may have been encoded, and its frames submitted, at any time during the pause.
    EXPECT_GT(age_ms(2009, 2011, paused_ms), 1e9);
    EXPECT_FALSE(block(2020, paused_ms));
    EXPECT_GT(age_ms(2019, 2021, paused_ms), 1e9);
    EXPECT_FALSE(block(2030, paused_ms));
    EXPECT_LT(age_ms(2029, 2031, paused_ms), 30);
}

TEST_P(standstill_test, invalidates_earlier_evidence_from_other_peers) {
    meet();
    age_.forget_before(time(2005));
    // This block may have been encoded right after the previous one, and its write may have taken
    // as long as the whole pause.
    EXPECT_FALSE(block(2010));
    EXPECT_GT(age_ms(2009, 2011, 0), 1e9);
    // The writer encoded this block only after the write of the previous one had ended, so the age
    // of its frames is known again.
    EXPECT_FALSE(block(2020));
    EXPECT_LT(age_ms(2019, 2021, 0), 30);
}

TEST_P(standstill_test, is_detected_again_in_the_next_block) {
    meet();
    EXPECT_TRUE(block(2010, paused_ms));
    EXPECT_TRUE(block(2020, 2 * paused_ms));
    EXPECT_GT(age_ms(2019, 2021, 2 * paused_ms), 1e9);
    // A block reveals the next stop of our clock even if another peer has revealed the previous
    // stop.
    age_.forget_before(time(2025));
    EXPECT_TRUE(block(2030, 3 * paused_ms));
    EXPECT_GT(age_ms(2029, 2031, 3 * paused_ms), 1e9);
}

TEST_P(standstill_test, invalidates_earlier_echoes_and_reads) {
    meet();
    age_.forget_before(time(2005));
    for (double at = 2010; at < 2050; at += 10) {
        std::ignore = age_.advance(time(3'600'000 + at), time(2004), time(at + 1));
        age_.on_echo(time(2004));
        EXPECT_GT(age_ms(at, at + 2, 0), 1e9);
    }
}

TEST_P(standstill_test, is_not_triggered_by_two_percent_clock_drift) {
    for (const double rate : {0.981, 1.019}) {
        for (const double beat_ms : {1.0, 100.0, 10'000.0}) {
            age_ = age_bound(GetParam());
            age_.restart(time(0), time(0), time(1));
            for (int beat = 1; beat < 1000; ++beat) {
                const double at = beat * beat_ms;
                EXPECT_FALSE(age_.advance(time(at * rate), time(at), time(at + 0.2)));
                age_.on_echo(time(at - 0.1));
            }
            EXPECT_EQ(age_.peer_standstills(), 0U);
        }
    }
}

TEST_P(standstill_test, is_not_triggered_by_an_occasionally_slow_device) {
    age_.restart(time(0), time(0), time(1));
    double seen = 1;
    for (int beat = 1; beat < 1000; ++beat) {
        // Once a second, a write hangs for 0.9 s; the blocks after it arrive immediately.
        const double at = beat * 100;
        const double unseen = std::max(seen, at);
        seen = unseen + (beat % 10 == 3 ? 900 : 1);
        EXPECT_FALSE(age_.advance(time(std::max(at, unseen - 1)), time(unseen), time(seen)))
            << beat;
        age_.on_echo(time(at - 150));
    }
    EXPECT_EQ(age_.peer_standstills(), 0U);
}

TEST_P(standstill_test, of_the_writer_is_detected_as_soon_as_it_hears_us_again) {
    meet();
    // The writer has been paused for a minute. It first writes a block without having read ours ...
    const auto writer_block = [&](double at_ms, double echoed_ms) {
        EXPECT_FALSE(age_.advance(time(3'600'000 + at_ms - 60'000), time(at_ms), time(at_ms + 1)));
        age_.on_echo(time(echoed_ms));
    };
    const double behind = -60'000;
    writer_block(62'000, 1995);
    EXPECT_GT(age_ms(61'990, 62'001, behind), 50'000);
    // ... and then echoes a new beat. A frame in this block may have been submitted before the
    // pause.
    writer_block(62'010, 62'005);
    EXPECT_GT(age_ms(62'009, 62'011, behind), 1e9);
    EXPECT_EQ(age_.peer_standstills(), 1U);
    writer_block(62'020, 62'015);
    EXPECT_GT(age_ms(62'009, 62'021, behind), 1e9);
    EXPECT_LT(age_ms(62'019, 62'021, behind), 20);
    EXPECT_EQ(age_.peer_standstills(), 1U);
}

TEST_P(standstill_test, of_the_writer_before_first_contact_expires_earlier_frames) {
    // The writer is first seen while it is paused, one millisecond before it resumes.
    age_.restart(time(1000), 0, time(62'000));
    std::ignore = age_.advance(time(1001), time(62'001), time(62'002));
    age_.on_echo(time(62'000));
    EXPECT_EQ(age_.of(time(1000.5), time(62'002)), UINT64_MAX);
    std::ignore = age_.advance(time(1003), time(62'003), time(62'004));
    age_.on_echo(time(62'002));
    EXPECT_EQ(age_.of(time(1000.5), time(62'004)), UINT64_MAX);
    EXPECT_LT(age_.of(time(1002), time(62'004)), time(10));
}

TEST_P(standstill_test, of_the_writer_is_assumed_if_drift_could_hide_it) {
    meet();
    // For ten minutes no block arrives, and in that time the writer's clock stops for 3 s.
    const double behind = -3'000;
    EXPECT_FALSE(block(602'000, behind));
    EXPECT_EQ(age_.peer_standstills(), 0U);
    EXPECT_GT(age_ms(601'999, 602'002, behind), 3'000);
    EXPECT_FALSE(block(602'010, behind));
    EXPECT_GT(age_ms(601'999, 602'012, behind), 3'000);
    EXPECT_LT(age_ms(602'009, 602'012, behind), 20);
}

INSTANTIATE_TEST_SUITE_P(sources, standstill_test,
                         testing::Values(block_source::shared_volume, block_source::copy),
                         [](const auto& source) {
                             return source.param == block_source::copy ? "copy" : "shared_volume";
                         });

}  // namespace
}  // namespace diskhb::log::age_bound_tests
