// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/since_option.hpp"

#include <gtest/gtest.h>

#include "diskhb/error.hpp"

namespace diskhb::status::since_option_tests {
namespace {

constexpr std::time_t now = 1'772'366'400;  // 2026-03-01 12:00 UTC

TEST(parse_since, takes_ages) {
    EXPECT_EQ(parse_since("2h", now), now - 7200);
    EXPECT_EQ(parse_since("-7d", now), now - 604800);
    EXPECT_EQ(parse_since("1h 30min", now), now - 5400);
    EXPECT_EQ(parse_since("2 weeks ago", now), now - 1209600);
    EXPECT_EQ(parse_since("4000000000y", now), 0);
}

TEST(parse_since, takes_dates_and_times) {
    EXPECT_EQ(parse_since("2026-03-01T11:00:30Z", now), now - 3570);
    EXPECT_EQ(parse_since("2026-02-28 UTC", now), now - 129600);
    EXPECT_EQ(parse_since("yesterday UTC", now), now - 129600);
    EXPECT_EQ(parse_since("11:30 UTC", now), now - 1800);
    EXPECT_EQ(parse_since("2026-03-01T12:30:00+01:00", now), now - 1800);
    EXPECT_EQ(parse_since("@1772366000", now), now - 400);
    std::tm local{};
    const auto time = parse_since("2026-02-01 13:30", now);
    localtime_r(&time, &local);
    EXPECT_EQ(local.tm_hour * 60 + local.tm_min, 810);
}

TEST(parse_since, refuses_all_else) {
    for (const auto* const text :
         {"", " ", "2", "h", "2x", "1.5h", "2h!", "99999999999d", "2025-02-30", "26-01-01",
          "2026-01-01 25:00", "2026-03-03", "tomorrow", "2025-02-30T10:00:00+01:00"}) {
        EXPECT_THROW(parse_since(text, now), setup_error) << text;
    }
}

}  // namespace
}  // namespace diskhb::status::since_option_tests
