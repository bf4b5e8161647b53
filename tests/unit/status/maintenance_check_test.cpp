// SPDX-License-Identifier: BSD-3-Clause
// Maintenance, as node 7 of the nodes 7, 100 and 300 sees it. Link 1 is the ring.
#include "plugin/status/findings/maintenance_check.hpp"

#include <gmock/gmock.h>

#include "plugin/health/verdict.hpp"

namespace diskhb::cli::maintenance_check_tests {
namespace {

using testing::HasSubstr;

class maintenance_test : public testing::Test {
  protected:
    maintenance_test() {
        facts_.daemons = {{"diskhb-quorumd", "running", ""}, {"diskhbd", "running", ""}};
        facts_.ring_links = {1};
        facts_.links.local_node_id = 7;
        facts_.votes = control::vote_count{{{7, 1}, {100, 1}, {300, 1}}, 3};
        facts_.votes->voters = {7};
        facts_.quorum.emplace().vote.state = "yes";
        auto& ring = facts_.ring.emplace().rings.emplace_back();
        ring.interface = "dhb0";
        ring.link = 1;
        ring.state = "running";
        ring.interface_up = true;
        for (const std::uint32_t id : {100U, 300U}) {
            facts_.links.others.emplace_back().node_id = id;
            ring.peers.emplace_back().node = id;
            connect(ring.peers.size() - 1, true, true);
        }
    }
    void connect(std::size_t peer, bool network, bool ring) {
        facts_.links.others[peer].links[0].connected = network;
        facts_.links.others[peer].links[1].connected = ring;
        facts_.ring->rings[0].peers[peer].state = ring ? "alive" : "stopped";
    }
    std::string refusal() const { return maintenance_refusal(facts_); }
    node_report judged(bool in_maintenance = false) const {
        return judge(health::own_picture(*facts_.ring, facts_.links, ""), {in_maintenance});
    }

    maintenance_facts facts_;
};

TEST_F(maintenance_test, is_refused_while_the_ring_carries_a_node) {
    facts_.votes.reset();
    EXPECT_EQ(refusal(), "");
    connect(1, false, true);
    EXPECT_THAT(refusal(), HasSubstr("node 7 and node 300 depend on the ring"));
    connect(1, false, false);
    EXPECT_EQ(refusal(), "");
    connect(0, false, false);
    EXPECT_THAT(refusal(), HasSubstr("not known whether the network works"));
}

TEST_F(maintenance_test, is_refused_while_quorum_needs_the_device) {
    EXPECT_EQ(refusal(), "");
    connect(1, false, false);  // dead, but still a member
    EXPECT_THAT(refusal(), HasSubstr("it needs 3 votes, and the nodes have 2"));
    connect(1, true, true);  // connected, but not yet a member
    facts_.votes->members.erase(300);
    EXPECT_THAT(refusal(), HasSubstr("it needs 3 votes, and the nodes have 2"));
    facts_.votes->needed = 2;
    EXPECT_EQ(refusal(), "");
}

TEST_F(maintenance_test, is_refused_if_a_fact_is_not_known) {
    facts_.daemons[1] = {"diskhbd", "unknown", "no reply"};
    EXPECT_THAT(refusal(), HasSubstr("not known: no reply"));
    facts_.corosync_problem = "Corosync hangs";
    EXPECT_THAT(refusal(), HasSubstr("Corosync hangs"));
    EXPECT_FALSE(output_of(facts_).nodes);
}

TEST_F(maintenance_test, is_refused_while_a_route_or_a_change_needs_the_volume) {
    auto& route = facts_.ring->routes.emplace_back();
    route.way = "ring";
    EXPECT_THAT(refusal(), HasSubstr("uses the ring now"));
    route.way = "gateway";
    route.carried_for.emplace(1);
    EXPECT_EQ(refusal(), "");
    route.carried_for->front().now = true;
    EXPECT_THAT(refusal(), HasSubstr("uses the ring now"));
    facts_.ring->routes.clear();
    facts_.quorum->volume_set.emplace().phase = "joint";
    EXPECT_THAT(refusal(), HasSubstr("being changed"));
}

TEST_F(maintenance_test, is_on_only_if_all_daemons_confirm_it) {
    EXPECT_EQ(output_of(facts_).state, "off");
    facts_.is_requested = true;
    facts_.daemons[0].state = "maintenance";
    for (const char* const state : {"running", "unknown"}) {
        facts_.daemons[1].state = state;
        EXPECT_EQ(output_of(facts_).state, "incomplete");
    }
    facts_.daemons[1].state = "maintenance";
    EXPECT_EQ(output_of(facts_).state, "on");
    EXPECT_THAT(to_text(output_of(facts_)), HasSubstr("do not stop any node"));
}

TEST_F(maintenance_test, is_over_when_ring_and_vote_are_back) {
    connect(0, true, false);
    EXPECT_EQ(missing_protection(facts_), "ring dhb0 does not reach node 100");
    facts_.links.in_maintenance = {100};
    EXPECT_EQ(missing_protection(facts_), "");
    facts_.votes->voters.clear();
    EXPECT_THAT(missing_protection(facts_), HasSubstr("does not vote"));
}

TEST_F(maintenance_test, of_a_peer_hides_no_other_fault) {
    facts_.links.in_maintenance = {100};
    connect(0, true, false);
    EXPECT_FALSE(judged().spare);
    EXPECT_FALSE(judged().is_degraded());
    connect(1, true, false);
    EXPECT_TRUE(judged().is_degraded());
    facts_.links.in_maintenance = {100, 300};
    facts_.ring->rings[0].state = "volume_lost";
    EXPECT_EQ(judged().how, verdict::storage_lost);
    EXPECT_FALSE(judged().maintenance);
}

TEST_F(maintenance_test, of_this_node_is_degraded_only_without_the_network) {
    facts_.ring->rings[0].state = "stopped";
    EXPECT_EQ(judged(true).how, verdict::maintenance);
    EXPECT_STREQ(judged(true).health(), "green");
    connect(0, false, false);
    connect(1, false, false);
    EXPECT_STREQ(judged(true).health(), "yellow");
}

}  // namespace
}  // namespace diskhb::cli::maintenance_check_tests
