// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/nodes_on_ring.hpp"

#include <gtest/gtest.h>

namespace diskhb::notes::nodes_on_ring_tests {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

unsigned count(bool is_reached, milliseconds unanswered, milliseconds silent,
               bool runs_corosync = true, ring_offer ring = ring_offer::yes,
               const std::vector<std::uint32_t>& members = {1, 2}) {
    paths::path_input input;
    paths::peer_sight& peer = input.peers.emplace_back();
    peer.node_id = 2;
    peer.silent_for = silent;
    peer.unanswered_for = unanswered;
    if (runs_corosync) {
        peer.view.emplace();
    }
    paths::path_decision decision;
    decision.view.emplace().entries.push_back(
        {.node_id = 2, .ring = ring, .is_reached = is_reached});
    config::path_rules rules;
    rules.token = 3s;
    return paths::nodes_on_ring(input, decision, rules, members);
}

TEST(nodes_on_ring, counts_a_node_before_knet_gives_its_link_up) {
    EXPECT_EQ(count(true, 100ms, 10ms), 0U);
    EXPECT_EQ(count(true, 300ms, 10ms), 1U);
    EXPECT_EQ(count(false, 0ms, 10ms), 1U) << "without probes";
    EXPECT_EQ(count(false, 1h, 10ms), 1U);
}

TEST(nodes_on_ring, counts_no_node_that_has_died_or_stopped_corosync) {
    EXPECT_EQ(count(true, 300ms, 400ms), 0U);
    EXPECT_EQ(count(false, 2s, 2s), 0U);
    EXPECT_EQ(count(false, 0ms, 10ms, false), 0U);
}

TEST(nodes_on_ring, counts_no_node_of_which_only_the_probes_are_blocked) {
    EXPECT_EQ(count(true, 4s, 10ms), 0U);
}

TEST(nodes_on_ring, counts_a_parted_node_until_it_is_a_member_again) {
    EXPECT_EQ(count(true, 0ms, 10ms, true, ring_offer::no, {1}), 1U);
    EXPECT_EQ(count(true, 0ms, 10ms, true, ring_offer::no, {1, 2}), 0U);
    EXPECT_EQ(count(true, 0ms, 10ms, true, ring_offer::yes, {1}), 0U) << "it has only booted";
}

}  // namespace
}  // namespace diskhb::notes::nodes_on_ring_tests
