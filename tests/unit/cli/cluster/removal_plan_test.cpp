// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/removal_plan.hpp"

#include <gtest/gtest.h>

namespace diskhb::cli {
namespace {

// Three members, all of which are known to reach each other over the network.
class removal_test : public testing::Test {
  protected:
    removal_test() {
        conf.nodes = {{"a", 7, {}, 0}, {"b", 2, {}, 0}, {"c", 100, {}, 0}};
        facts.member_votes = {{7, 1}, {2, 1}, {100, 1}};
        facts.quorum = 3;
        facts.on_network = {{{7, 2}, true}, {{7, 100}, true}, {{100, 2}, true}};
    }
    bool is_refused_with(const char* start) const {
        return why_dependent(conf, facts).starts_with(start);
    }

    corosync::corosync_conf conf;
    dependence_facts facts;
};

TEST_F(removal_test, needs_one_report_for_each_pair) {
    EXPECT_EQ(why_dependent(conf, facts), "");
    facts.on_network.erase({100, 2});
    EXPECT_TRUE(is_refused_with("it is not known whether b and c"));
    facts.has_ring = false;
    EXPECT_EQ(why_dependent(conf, facts), "");
}

TEST_F(removal_test, believes_the_node_that_lacks_the_network) {
    facts.on_network[{2, 100}] = false;
    EXPECT_TRUE(is_refused_with("b and c depend on the ring"));
}

TEST_F(removal_test, needs_all_nodes) {
    facts.quorum = 2;
    facts.member_votes.erase(100);
    EXPECT_TRUE(is_refused_with("node 100 is not a member"));
}

TEST_F(removal_test, needs_quorum_without_the_device) {
    facts.quorum = 4;
    EXPECT_TRUE(is_refused_with("the nodes have 3 votes"));
    facts.quorum = 3;
    conf.items.push_back({"quorum.expected_votes", "6", 0});
    EXPECT_TRUE(is_refused_with("the nodes have 3 votes"));
}

TEST_F(removal_test, deletes_the_table_of_avoided_links_where_nft_is_installed) {
    removal_facts input;
    input.running.emplace();
    for (const bool has_nft : {true, false}) {
        input.has_nft = has_nft;
        const auto text = to_text(plan_removal(input));
        EXPECT_EQ(text.find("delete table inet diskhb_avoid") != std::string::npos, has_nft);
    }
}

TEST_F(removal_test, stops_daemons_only_after_corosync_has_released_them) {
    removal_facts input;
    input.ring_links = {1};
    EXPECT_TRUE(is_released(input, running_corosync{{0}, false}));
    EXPECT_FALSE(is_released(input, running_corosync{{0, 1}, false}));
    EXPECT_FALSE(is_released(input, running_corosync{{0}, true}));
    EXPECT_FALSE(is_released(input, std::nullopt));
    input.conf.items.push_back({"quorum.device.model", "net", 0});
    EXPECT_TRUE(is_released(input, running_corosync{{0}, true}));
}

}  // namespace
}  // namespace diskhb::cli
