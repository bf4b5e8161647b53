// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "plan_fixture.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/setup/config_edit.hpp"
#include "plugin/setup/sites.hpp"

namespace diskhb::cli::layout_tests {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::ThrowsMessage;

plan_facts with_two_luns(bool with_quorum = false) {
    auto input = plain_cluster(2);
    input.wish.with_quorum = with_quorum;
    input.wish.more_volumes = {"/dev/r"};
    input = after(input, plan_setup(input));
    input.running.links = {{0, 1, 2}};
    input.running.volumes = {{1, "/dev/q"}, {2, "/dev/r"}};
    return input;
}

TEST(two_luns, get_a_link_and_a_network_each) {
    const auto input = with_two_luns();
    EXPECT_THAT(input.config.links(), ElementsAre(1, 2));
    EXPECT_NE(input.conf.nodes[0].ring_address[1], input.conf.nodes[0].ring_address[2]);
    EXPECT_FALSE(plan_setup(input).changes_anything());
}

TEST(two_luns, are_replaced_only_while_no_node_needs_the_ring) {
    auto input = with_two_luns();
    input.wish.volume = "/dev/new";
    const auto plan = plan_setup(input);
    EXPECT_THAT(parse_host_config(plan.new_config, "t").shared_volumes(),
                ElementsAre("/dev/new", "/dev/r"));
    EXPECT_EQ(plan.new_conf, input.conf_text);
    EXPECT_TRUE(plan.obstacles.empty());
    input.cluster.views[1].others[1].on_network = false;
    EXPECT_FALSE(plan_setup(input).obstacles.empty());
}

TEST(two_luns, keep_that_of_the_quorum_disk) {
    auto input = with_two_luns(true);
    input.wish.volume = "/dev/new";
    EXPECT_THAT([&] { plan_for(input); },
                ThrowsMessage<setup_error>(HasSubstr("also a quorum volume")));
    input.wish = {};
    input.wish.remove = true;
    input.wish.volume = "/dev/q";
    EXPECT_THROW(plan_for(input), setup_error);
    input.wish.volume = "/dev/typo";
    EXPECT_THROW(plan_for(input), setup_error);
    input.wish.volume = "/dev/r";
    EXPECT_THAT(plan_for(input).new_conf, HasSubstr("model: disk"));
}

TEST(two_luns, hand_over_the_keys_of_peers) {
    const auto text = without_ring(
        "[[ring]]\nlink = 1\npeers = true\n[ring.peer_addresses]\n1 = ['a']\n[[ring]]\nlink = 2\n",
        "t", 0);
    EXPECT_EQ(
        daemon::parse_toml(text, "t"),
        daemon::parse_toml("ring = [{link = 2, peers = true, peer_addresses.1 = ['a']}]", "t"));
}

TEST(sites, follow_from_who_sees_which_volume) {
    const std::vector<site_view> right{
        {1, "n1", "A", "B", "A"}, {2, "n2", "B", "A", "B"}, {7, "n7", "A", "B", "A"}};
    EXPECT_THAT(site_of(right, "A"), ElementsAre(1, 7));
    EXPECT_NO_THROW(refuse_misfit({{1, "n1", "A", "", "A"}, {2, "n2", "", "A", ""}}));
    for (const site_view& wrong : {site_view{7, "n7", "A", "A", "B"},
                                   {7, "n7", "A", "", "A"},
                                   {7, "n7", "A", "B", ""},
                                   {7, "n7", "C", "A", "C"}}) {
        EXPECT_THAT(
            [&] {
                site_of({right[0], right[1], wrong}, "A");
            },
            ThrowsMessage<setup_error>(HasSubstr("n7")));
    }
    EXPECT_THROW(site_of({right[0], right[2]}, "A"), setup_error);
}

TEST(host_list, stands_for_a_nodelist) {
    const auto read = [](const std::string& second) {
        return daemon::host_list_in(
            daemon::parse_toml("ring = [{link = 1}]\n[cluster]\nname = 'c'\nnodes = [{id = 1, name "
                               "= 'a', address = '192.0.2.1'}, " +
                                   second + "]",
                               "t"),
            "t");
    };
    EXPECT_EQ(read("{id = 9, name = 'b', address = '192.0.2.2'}").nodes.at(1).ring_address[1],
              "198.18.1.9");
    for (const char* const wrong :
         {"", "{name = 'b', address = '192.0.2.2'}", "{id = 1, name = 'b', address = '192.0.2.2'}",
          "{id = 2, name = 'b}', address = '192.0.2.2'}", "{id = 2, name = 'b', address = 'b'}",
          "{id = 2, name = 'b', address = 'fd00::2'}",
          "{id = 2, name = 'b', address = '198.18.1.7'}"}) {
        EXPECT_THROW(read(wrong), setup_error) << wrong;
    }
}

}  // namespace
}  // namespace diskhb::cli::layout_tests
