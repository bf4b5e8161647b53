// SPDX-License-Identifier: BSD-3-Clause
// The files in replies/ are status replies of the daemons of earlier versions. The current structs
// must read every member of these replies, and write it again with the same name and value, because
// other programs read these members, too.
#include <gtest/gtest.h>

#include <fstream>

#include "control/copy_status.hpp"
#include "control/ring_status.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/daemon/json_message.hpp"
#include "support/source_path.hpp"

namespace diskhb::control::reply_tests {
namespace {

json earlier_reply(const std::string& daemon) {
    std::ifstream file(source_path("tests/unit/control/replies/" + daemon + ".json"));
    EXPECT_TRUE(file) << daemon;
    return json::parse(file, nullptr, false);
}

void expect_kept(const json& earlier, const json& now, const std::string& where) {
    if (earlier.is_object() && now.is_object()) {
        for (const auto& [name, value] : earlier.items()) {
            ASSERT_TRUE(now.contains(name)) << where << " has lost " << name;
            expect_kept(value, now[name], where + "." + name);
        }
    } else if (earlier.is_array() && now.is_array()) {
        ASSERT_EQ(earlier.size(), now.size()) << where;
        for (std::size_t index = 0; index < earlier.size(); ++index) {
            expect_kept(earlier[index], now[index], where + "[" + std::to_string(index) + "]");
        }
    } else {
        EXPECT_EQ(earlier, now) << where;
    }
}

template <class Status>
void expect_read_whole(const std::string& name) {
    const auto earlier = earlier_reply(name);
    ASSERT_GT(earlier.size(), 8U) << name;
    Status status;
    ASSERT_TRUE(read_json(earlier, status)) << name;
    expect_kept(earlier, as_json(status), name);
}

TEST(earlier_reply, is_parsed_completely) {
    expect_read_whole<ring_daemon_status>("diskhbd");
    expect_read_whole<ring_daemon_status>("diskhbd-sites");
    expect_read_whole<ring_daemon_status>("diskhbd-paths");
    expect_read_whole<copy_daemon_status>("diskhb-copyd");
    expect_read_whole<quorum_daemon_status>("diskhb-quorumd");
}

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
