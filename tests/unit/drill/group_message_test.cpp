// SPDX-License-Identifier: BSD-3-Clause
// Messages of Corosync's closed process group (CPG): decoding returns what was encoded, and rejects
// anything else.
#include "plugin/health/group_message.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

namespace diskhb::drill::group_message_tests {
namespace {

view some_view() {
    view seen;
    seen.token = 7;
    seen.corosync = watch::corosync_state::running;
    seen.runs_on = watch::carrier::both;
    seen.is_quorate = true;
    seen.name = "n1";
    seen.members = {1, 2, 3};
    seen.others = {{2, true, false, true}, {3, true, true, true}};
    seen.heard = {2};
    seen.rings = {{1, false, 1234, "dhb0", "interface dhb0 is down"}};
    seen.cut_refusal = "not root";
    return seen;
}

drill_report some_report() {
    drill_report report;
    report.drill = 99;
    report.name = "n2";
    report.senders = {{1, 1000, 1, 2, 3, 4, true, 1'400'000}};
    report.latency = {{10, 1, 2, 3}, {}, {}, {40, 5, 6, 7}};
    report.quorum_losses = 1;
    report.detected_ms = 1300;
    report.problem = "none";
    return report;
}

std::vector<group_message> one_of_each() {
    drill_data data{5, false, 17, -1, 0x12345678, std::vector<std::byte>(100, std::byte{0x5a})};
    return {view_request{3},
            some_view(),
            drill_begin{5, 100, 1024, 60'000, 2'000, {{1, 100}, {2, 200}}},
            drill_phase{5, drill_part::during, true, 15'000},
            data,
            drill_end{5},
            some_report(),
            drill_passed{5},
            drill_tcp_report{5, {{2, "192.0.2.2", true, false, 1400}}},
            dlm_view{{control::dlm_protocol::sctp, control::dlm_protocol::tcp}}};
}

TEST(group_message, survives_a_round_trip) {
    for (const auto& message : one_of_each()) {
        const auto bytes = encode(message);
        const auto decoded = decode(bytes);
        ASSERT_TRUE(decoded.has_value()) << message.index();
        EXPECT_EQ(decoded->index(), message.index());
        // The encoding contains every field, so this compares all of them.
        EXPECT_EQ(encode(*decoded), bytes) << message.index();
    }
    const auto seen = std::get<view>(*decode(encode(some_view())));
    EXPECT_EQ(seen.runs_on, watch::carrier::both);
    EXPECT_EQ(seen.others[0].node_id, 2U);
    EXPECT_FALSE(seen.others[0].on_network);
    EXPECT_EQ(seen.rings[0].problem, "interface dhb0 is down");
    const auto report = std::get<drill_report>(*decode(encode(some_report())));
    EXPECT_EQ(report.detected_ms, 1300U);
    EXPECT_FALSE(report.back_ms.has_value());
    EXPECT_EQ(report.senders[0].longest_gap_us, 1'400'000U);
}

TEST(group_message, has_the_bytes_that_older_nodes_expect) {
    const std::vector<std::string> expected{
        "64686731000300000000000000",
        "646867310107000000000000000102010002006e3103000100000002000000030000000200020000000100"
        "010300000001010101000200000001000100d20400000400646862301600696e7465726661636520646862"
        "3020697320646f776e000008006e6f7420726f6f74",
        "64686731020500000000000000640000000004000060ea0000d00700000200010000006400000002000000"
        "c8000000",
        "646867310305000000000000000101983a0000",
        "64686731040500000000000000001100000000000000ffffffffffffffff78563412640000005a5a5a5a5a"
        "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"
        "5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a"
        "5a5a5a5a5a5a5a5a5a",
        "64686731050500000000000000",
        "6468673106630000000000000002006e32010001000000e803000000000000010000000000000002000000"
        "000000000300000000000000040000000000000001c05c15000000000004000a0000000000000001000000"
        "00000000020000000000000003000000000000000000000000000000000000000000000000000000000000"
        "00000000000000000000000000000000000000000000000000000000000000000000000000000000002800"
        "00000000000005000000000000000600000000000000070000000000000001000000000000000000000001"
        "14050000000000000004006e6f6e65",
        "64686731070500000000000000",
        "6468673108050000000000000001000200000009003139322e302e322e32010078050000",
        "64686731090201"};
    std::vector<std::string> found;
    for (const auto& message : one_of_each()) {
        auto& text = found.emplace_back();
        for (const auto byte : encode(message)) {
            text += fmt::format("{:02x}", std::to_integer<unsigned>(byte));
        }
    }
    EXPECT_EQ(found, expected);
}

TEST(group_message, is_rejected_if_truncated_or_overlong) {
    for (const auto& message : one_of_each()) {
        auto bytes = encode(message);
        for (std::size_t length = 0; length < bytes.size(); ++length) {
            EXPECT_FALSE(decode(std::span(bytes).first(length)).has_value()) << message.index();
        }
        bytes.push_back(std::byte{0});
        EXPECT_FALSE(decode(bytes).has_value()) << message.index();
    }
}

TEST(group_message, of_another_version_is_rejected) {
    auto bytes = encode(view_request{1});
    bytes[0] ^= std::byte{1};
    EXPECT_FALSE(decode(bytes).has_value());
    bytes = encode(view_request{1});
    bytes[4] = std::byte{200};
    EXPECT_FALSE(decode(bytes).has_value());
}

TEST(group_message, validates_counts_and_enum_values) {
    // In the encoded message, the number of participants comes after the fields magic, kind, drill,
    // rate, bytes, life and silence.
    auto bytes = encode(drill_begin{5, 100, 1024, 60'000, 2'000, {{1, 100}}});
    const std::size_t count_at = 4 + 1 + 8 + 4 * 4;
    bytes[count_at] = bytes[count_at + 1] = std::byte{0xff};
    EXPECT_FALSE(decode(bytes).has_value());
    // A drill has no part with the number 3.
    bytes = encode(drill_phase{5, drill_part::during, true, 15'000});
    bytes[4 + 1 + 8] = std::byte{3};
    EXPECT_FALSE(decode(bytes).has_value());
}

TEST(group_message, decodes_arbitrary_bytes_safely) {
    std::mt19937_64 random(20260101);
    const auto messages = one_of_each();
    for (int round = 0; round < 20'000; ++round) {
        auto bytes = encode(messages[random() % messages.size()]);
        for (auto changes = random() % 4 + 1; changes != 0; --changes) {
            bytes[random() % bytes.size()] = static_cast<std::byte>(random());
        }
        bytes.resize(random() % 8 == 0 ? random() % (bytes.size() + 1) : bytes.size());
        if (const auto decoded = decode(bytes); decoded) {
            EXPECT_EQ(encode(*decoded), bytes);
        }
    }
}

TEST(group_message, truncates_overlong_fields) {
    view seen = some_view();
    seen.name = std::string(10'000, 'x');
    seen.members.assign(1000, 1);
    const auto decoded = decode(encode(seen));
    ASSERT_TRUE(decoded.has_value());
    EXPECT_EQ(std::get<view>(*decoded).name.size(), text_bytes_max);
    EXPECT_EQ(std::get<view>(*decoded).members.size(), nodes_max);
}

}  // namespace
}  // namespace diskhb::drill::group_message_tests
