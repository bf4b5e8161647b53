// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include "plugin/daemon/json_message.hpp"

namespace diskhb::control::reply_tests {
namespace {

TEST(json_message, is_refused_if_its_depth_could_overflow_the_stack) {
    const auto parsed = [](const std::string& text, std::size_t depth) {
        const auto message = R"({"text":")" + text + R"(","list":)" + std::string(depth, '[') +
                             std::string(depth, ']') + R"(,"step":1})";
        return daemon::parse_message(std::as_bytes(std::span(message)));
    };
    EXPECT_EQ(parsed("", 31).at("step"), 1);
    EXPECT_EQ(parsed("\\\"" + std::string(100, '['), 1).at("step"), 1);
    EXPECT_TRUE(parsed("", 32).is_discarded());
    EXPECT_TRUE(parsed(std::string(100, ']') + "\\\\", 100).is_discarded());
    EXPECT_TRUE(parsed("", 400'000).is_discarded());
}

}  // namespace
}  // namespace diskhb::control::reply_tests
