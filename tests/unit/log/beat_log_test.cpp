// SPDX-License-Identifier: BSD-3-Clause
// beat_log knows exactly when we encoded our recent beats, and has a lower bound for older beats.
#include "log/beat_log.hpp"

#include <gtest/gtest.h>

#include <thread>

namespace diskhb::log::beat_log_tests {
namespace {

constexpr std::uint64_t incarnation = 77;

std::uint64_t time_of(std::uint64_t beat) { return 1'000'000 + beat * 10; }

void write(beat_log& log, std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t beat = first; beat <= last; ++beat) {
        log.on_encoded(beat, time_of(beat));
    }
}

TEST(beat_log, returns_exact_times_for_recent_beats) {
    beat_log log;
    log.begin(incarnation);
    write(log, 1, 10'000);
    for (const std::uint64_t beat :
         {std::uint64_t{10'000}, std::uint64_t{9'999}, 10'001 - beat_log::recent_beats}) {
        EXPECT_EQ(log.encoded_ns(incarnation, beat), time_of(beat)) << beat;
    }
}

TEST(beat_log, returns_a_lower_bound_for_older_beats) {
    beat_log log;
    log.begin(incarnation);
    const std::uint64_t last = 300'000;
    write(log, 1, last);
    const std::uint64_t oldest = last - beat_log::sparse_beats * (beat_log::sparse_entries - 1);
    for (std::uint64_t beat = oldest; beat <= last; beat += 97) {
        const auto known = log.encoded_ns(incarnation, beat);
        ASSERT_TRUE(known) << beat;
        EXPECT_LE(*known, time_of(beat));
        EXPECT_GT(*known + beat_log::sparse_beats * 10, time_of(beat));
    }
    EXPECT_FALSE(log.encoded_ns(incarnation, 1));
}

TEST(beat_log, returns_nothing_for_unwritten_beats_or_other_incarnations) {
    beat_log log;
    EXPECT_FALSE(log.encoded_ns(0, 0));
    EXPECT_FALSE(log.encoded_ns(incarnation, 1));
    log.begin(incarnation);
    EXPECT_FALSE(log.encoded_ns(incarnation, 0));
    write(log, 1, 5000);
    EXPECT_FALSE(log.encoded_ns(incarnation, 0));
    EXPECT_FALSE(log.encoded_ns(incarnation, 5001));
    EXPECT_FALSE(log.encoded_ns(incarnation, 5000 + beat_log::recent_beats));
    EXPECT_FALSE(log.encoded_ns(incarnation, UINT64_MAX));
    EXPECT_FALSE(log.encoded_ns(0, 5000));
    EXPECT_FALSE(log.encoded_ns(incarnation + 1, 5000));
    log.begin(incarnation + 1);
    EXPECT_FALSE(log.encoded_ns(incarnation, 5000));
    EXPECT_FALSE(log.encoded_ns(incarnation + 1, 5000));
}

TEST(beat_log, may_be_read_while_it_is_written) {
    beat_log log;
    log.begin(incarnation);
    std::thread writer([&] { write(log, 1, 20'000); });
    for (std::uint64_t beat = 1; beat <= 20'000; ++beat) {
        if (const auto known = log.encoded_ns(incarnation, beat)) {
            EXPECT_LE(*known, time_of(beat));
        }
    }
    writer.join();
    EXPECT_EQ(log.encoded_ns(incarnation, 20'000), time_of(20'000));
}

}  // namespace
}  // namespace diskhb::log::beat_log_tests
