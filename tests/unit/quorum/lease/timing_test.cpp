// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/timing.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/quorum/lease/lease_context.hpp"
#include "support/config_error.hpp"

namespace diskhb::quorumd::timing_tests {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

timings with_timeouts(int device_ms, int sync_ms, int detection_ms) {
    timings times;
    times.device_timeout = milliseconds(device_ms);
    times.sync_timeout = milliseconds(sync_ms);
    times.detection = milliseconds(detection_ms);
    return times;
}

// How long a timer lasts while chrony slows its clock by 1/12.
std::uint64_t under_chrony_ns(milliseconds duration) { return to_ns(duration) * 12 / 11; }

TEST(timing, rounds_a_slewed_duration_up) {
    EXPECT_EQ(slewed(milliseconds(0)).count(), 0);
    EXPECT_EQ(slewed(milliseconds(9000)).count(), 10000);
    EXPECT_EQ(slewed(milliseconds(9001)).count(), 10002);
}

TEST(timing, outlasts_the_timers_of_a_corosync_whose_clock_chrony_slews) {
    const timings times = complete(with_timeouts(10000, 30000, 60000));
    const lease_times waits(times);
    EXPECT_GE(waits.message_ns, under_chrony_ns(times.detection) + waits.margin_ns);
    EXPECT_GE(waits.poll_ns, under_chrony_ns(times.device_timeout) + waits.message_ns);
    EXPECT_GE(waits.take_ns, under_chrony_ns(linger(times)) + waits.margin_ns);
}

TEST(timing, raises_a_take_that_is_too_short_and_warns) {
    timings times = with_timeouts(5000, 15000, 6600);
    times.take = milliseconds(16722);
    times = complete(times);
    EXPECT_EQ(times.take.count(), 16723);
    EXPECT_THAT(test::texts_of(check(times), finding::severity::error), IsEmpty());
    EXPECT_THAT(test::texts_of(check(times), finding::severity::advice),
                ElementsAre(HasSubstr("take = 16722 ms is too short")));
}

TEST(timing, does_not_warn_of_a_take_that_is_unset_or_long_enough) {
    for (const int take_ms : {0, 16723, 17000}) {
        timings times = with_timeouts(5000, 15000, 6600);
        times.take = milliseconds(take_ms);
        times = complete(times);
        EXPECT_EQ(times.take.count(), std::max(take_ms, 16723));
        EXPECT_THAT(test::texts_of(check(times), finding::severity::advice), IsEmpty()) << take_ms;
    }
}

TEST(timing, refuses_a_take_that_was_shortened_after_it_was_completed) {
    timings times = complete(with_timeouts(5000, 15000, 6600));
    times.take -= milliseconds(1);
    EXPECT_THAT(test::texts_of(check(times), finding::severity::error),
                ElementsAre(HasSubstr("take = 16722 ms is too short")));
}

TEST(timing, answers_shortly_before_the_sync_phase_ends) {
    EXPECT_EQ(complete(with_timeouts(5000, 5000, 6600)).answer.count(), 4800);
    EXPECT_EQ(complete(with_timeouts(5000, 30000, 6600)).answer.count(), 29400);
}

TEST(timing, makes_brief_take_cover_the_grant_the_device_and_a_round_of_consensus) {
    EXPECT_EQ(brief_take(with_timeouts(1000, 15000, 2200)).count(), 3834);
    EXPECT_EQ(brief_take(with_timeouts(5000, 15000, 2200)).count(), 6000);
    EXPECT_EQ(brief_take(with_timeouts(5000, 15000, 22000)).count(), 16500);
}

// Corosync may report a death after 9/10 of token + consensus, and the last block of the node may
// be read one interval after the death.
TEST(timing, finds_the_longest_device_timeout_for_which_brief_take_applies) {
    EXPECT_EQ(device_timeout_max(with_timeouts(10000, 30000, 6600)).count(), 4440);
    EXPECT_EQ(brief_take(with_timeouts(4440, 30000, 6600)).count(), 6600 * 9 / 10 - 500);
    EXPECT_EQ(device_timeout_max(with_timeouts(100, 30000, 4400)).count(), 0);
}

TEST(timing, finds_the_shortest_sync_timeout_that_leaves_no_gap) {
    for (const int device_ms : {1000, 5000, 10000, 60000}) {
        for (const int detection_ms : {2200, 6600, 8030, 60000}) {
            SCOPED_TRACE(testing::Message() << device_ms << " " << detection_ms);
            const auto warnings_with = [&](int sync_ms) {
                return test::texts_of(
                    check(complete(with_timeouts(device_ms, sync_ms, detection_ms))),
                    finding::severity::advice);
            };
            const auto least = static_cast<int>(
                sync_timeout_min(complete(with_timeouts(device_ms, 30000, detection_ms))).count());
            EXPECT_THAT(warnings_with(least), IsEmpty());
            EXPECT_THAT(warnings_with(least - 1000), ElementsAre(HasSubstr("may lack")));
        }
    }
}

TEST(timing, promises_a_recovery_that_covers_a_hanging_corosync) {
    const timings times = complete(with_timeouts(20000, 60000, 6600));
    const lease_times waits(times);
    EXPECT_GT(to_ns(recovery_max(times)), waits.device_timeout_ns + waits.poll_ns);
}

}  // namespace
}  // namespace diskhb::quorumd::timing_tests
