// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/host_policy.hpp"

#include <gtest/gtest.h>

namespace diskhb::traffic::host_policy_tests {
namespace {

using enum host_share;
using enum notes::port_state;

std::vector<host_standing> all_standings() {
    std::vector<host_standing> all;
    for (unsigned flags = 0; flags < 64; ++flags) {
        const std::array note{std::byte{'h'}, std::byte{'1'}, static_cast<std::byte>(flags)};
        if (const auto standing = parse_host_standing(note)) {
            all.push_back(*standing);
        }
    }
    return all;
}

TEST(host_standing, survives_its_note) {
    EXPECT_EQ(all_standings().size(), 48U);
    for (const host_standing& each : all_standings()) {
        const node_note note = encode(each);
        EXPECT_EQ(parse_host_standing(note.bytes()), each);
        EXPECT_FALSE(parse_host_standing(note.bytes().first(2)));
        EXPECT_FALSE(notes::parse_path_view(note.bytes()));
    }
    EXPECT_FALSE(parse_host_standing(encode(notes::path_view()).bytes()));
}

TEST(host_standing, counts_its_share) {
    EXPECT_EQ(share_of(1, 3), minority);
    EXPECT_EQ(share_of(2, 4), half);
    EXPECT_EQ(share_of(2, 3), majority);
}

bool must_stay_apart(const host_standing& one, const host_standing& other) {
    const bool joins = may_join(std::array{one, other, other}, true, 30);
    EXPECT_EQ(may_join(std::array{other, other, one}, true, 30), joins);
    return !joins;
}

TEST(host_standing, leaves_the_failover_to_a_majority_unless_all_services_stay) {
    for (const host_standing& each : all_standings()) {
        EXPECT_TRUE(must_stay_apart({majority, gateway_lost}, each));
        EXPECT_EQ(must_stay_apart({majority, gateway_lost, true, true}, each),
                  !each.keeps_services);
    }
}

TEST(host_standing, waits_until_the_gateways_have_been_asked) {
    EXPECT_FALSE(may_join(std::vector<host_standing>(3, {minority, gateway_answers}), true, 29));
    EXPECT_TRUE(may_join(std::vector<host_standing>(3, {minority, gateway_lost}), true, 7));
}

TEST(host_standing, joins_all_or_none) {
    for (const host_standing& each : all_standings()) {
        EXPECT_EQ(may_join(std::array{each, each}, false, 30), each.keeps_services);
    }
}

TEST(host_standing, joins_halves_only_if_both_have_lost_their_clients) {
    for (const notes::port_state port : {unknown, no_carrier, gateway_lost, gateway_answers}) {
        EXPECT_EQ(must_stay_apart({half, port}, {half, port}),
                  port == unknown || port == gateway_answers);
        EXPECT_FALSE(must_stay_apart({minority, port}, {minority, port}));
    }
}

TEST(host_standing, leaves_the_failover_to_a_host_with_a_better_port) {
    EXPECT_TRUE(must_stay_apart({minority, gateway_answers}, {minority, gateway_lost}));
    EXPECT_TRUE(must_stay_apart({minority, unknown}, {minority, gateway_lost}));
    EXPECT_TRUE(must_stay_apart({minority, gateway_lost}, {minority, no_carrier}));
    EXPECT_TRUE(must_stay_apart({half, no_carrier}, {half, no_carrier, true}));
    EXPECT_FALSE(must_stay_apart({minority, gateway_answers}, {minority, unknown}));
}

TEST(gateway_trust, ignores_a_gateway_that_died_before_the_fault) {
    gateway_trust gateway;
    EXPECT_EQ(gateway.step(gateway_lost, true), unknown);
    EXPECT_EQ(gateway.step(gateway_lost, false), unknown);
    EXPECT_EQ(gateway.step(no_carrier, false), no_carrier);
    EXPECT_EQ(gateway.step(gateway_lost, false), unknown);
    EXPECT_EQ(gateway.step(gateway_answers, false), gateway_answers);
    EXPECT_EQ(gateway.step(gateway_lost, false), gateway_lost);
}

sensor::host_signs after_silence(sensor::host_signs signs) {
    for (unsigned step = 0; step < sensor::host_signs::patience; ++step) {
        signs.step(false, false);
    }
    return signs;
}

TEST(host_signs, wait_for_traffic_unless_a_call_fails) {
    sensor::host_signs signs;
    signs.take_call();
    signs.step(false, false);
    EXPECT_TRUE(signs.shows_network());
    signs.step(false, false);
    EXPECT_FALSE(signs.shows_network());
    signs.take_answer();
    EXPECT_TRUE(signs.shows_network());
    EXPECT_FALSE(after_silence(signs).shows_network());
}

TEST(host_signs, end_with_the_pings) {
    sensor::host_signs signs;
    EXPECT_FALSE(signs.shows_network());
    signs.step(false, true);
    signs.step(true, true);
    signs.step(false, true);
    EXPECT_TRUE(signs.shows_network());
    EXPECT_FALSE(after_silence(signs).shows_network());
}

TEST(host_signs, outlast_a_pause_of_the_traffic_while_calls_are_answered) {
    sensor::host_signs signs;
    signs.step(false, true);
    signs = after_silence(signs);
    for (unsigned call = 0; call < sensor::host_signs::absent_after + 2; ++call) {
        EXPECT_EQ(signs.shows_network(), call < sensor::host_signs::absent_after);
        signs.take_call();
    }
    signs.take_answer();
    EXPECT_TRUE(signs.shows_network());
}

}  // namespace
}  // namespace diskhb::traffic::host_policy_tests
