// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "plan_fixture.hpp"

namespace diskhb::cli::removal_plan_tests {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// Three members with ring and device, all of which are known to reach each other over the network.
class removal_test : public testing::Test {
  protected:
    removal_test() {
        input.wish.remove = true;
        input.wish.volumes.clear();
        input.cluster.votes->needed = 3;
        input.cluster.views[3] = input.cluster.views[1];
    }

    std::string refusal(bool has_ring = true) const {
        return setup::why_dependent(plain.conf, input.cluster, has_ring);
    }

    plan::plan_facts plain =
        plain_cluster(3, "    config_version: 1\n    interface {\n        linknumber: 0\n    }\n");
    plan::plan_facts input = after(plain, setup::plan_for(plain));
};

TEST_F(removal_test, needs_one_report_for_each_pair) {
    EXPECT_EQ(refusal(), "");
    input.cluster.views.erase(3);
    EXPECT_THAT(refusal(), StartsWith("it is not known whether n2 and n3"));
    EXPECT_EQ(refusal(false), "");
}

TEST_F(removal_test, believes_the_node_that_lacks_the_network) {
    input.cluster.views[2] = input.cluster.views[1];
    input.cluster.views[2].others[2].on_network = false;
    EXPECT_THAT(refusal(), StartsWith("n2 and n3 depend on the ring"));
    EXPECT_EQ(setup::plan_for(input).obstacles.at(0).exit_code(), exit_unsafe);
}

TEST_F(removal_test, is_refused_while_other_traffic_of_any_node_uses_the_ring) {
    input.cluster.notes[3].ring_use = "traffic to 10.1.0.2 uses the ring now";
    EXPECT_THAT(refusal(), StartsWith("n3: traffic to 10.1.0.2"));
}

TEST_F(removal_test, needs_all_nodes) {
    input.cluster.votes->needed = 2;
    input.cluster.votes->members.erase(3);
    EXPECT_THAT(refusal(), StartsWith("n3 is not a member"));
}

TEST_F(removal_test, needs_quorum_without_the_device) {
    input.cluster.votes->needed = 4;
    EXPECT_THAT(refusal(), StartsWith("the nodes have 3 votes"));
    input.cluster.votes->needed = 3;
    plain.conf.items.push_back({"quorum.expected_votes", "6", 0});
    EXPECT_THAT(refusal(), StartsWith("the nodes have 3 votes"));
}

TEST_F(removal_test, restores_the_file_with_a_higher_version) {
    EXPECT_EQ(setup::plan_for(input).new_conf, with_version(plain.conf_text, "plain", 3));
}

TEST_F(removal_test, deletes_the_table_of_avoided_links_where_nft_is_installed) {
    EXPECT_THAT(actions_of(setup::plan_for(input)), testing::Not(HasSubstr("diskhb_avoid")));
    input.host.programs.insert("nft");
    EXPECT_THAT(actions_of(setup::plan_for(input)), HasSubstr("delete table inet diskhb_avoid"));
}

TEST_F(removal_test, stops_the_daemons_of_a_node_that_has_lost_its_file) {
    input.config = {};
    EXPECT_THAT(actions_of(setup::plan_for(input)), HasSubstr("disable --now diskhb-quorumd"));
    input.host.active_units.clear();
    EXPECT_FALSE(setup::plan_for(input).changes_anything());
}

TEST_F(removal_test, ends_the_unit_but_no_standby) {
    input.pacemaker.cib =
        "<cib><transient_attributes><instance_attributes><nvpair name='standby' value='Y'/>"
        "</instance_attributes></transient_attributes></cib>";
    input.host.attributes_unit = plan::unit_state::running;
    const auto actions = actions_of(setup::plan_for(input));
    EXPECT_THAT(actions, testing::Not(HasSubstr("standby")));
    EXPECT_THAT(actions, HasSubstr("package-hook end-attributes\nsystemctl disable --now"));
}

TEST_F(removal_test, deletes_all_state_but_the_record_of_outages) {
    EXPECT_THAT(
        actions_of(setup::plan_for(input)),
        testing::ContainsRegex("find /var/lib/diskhb [^\n]* -not -name '?history[*]'? -delete"));
}

TEST_F(removal_test, bars_minorities_before_any_file_loses_the_device) {
    input.wish.shell = "pcs";
    input.host.programs.insert("pcs");
    input.pacemaker.runs = true;
    EXPECT_THAT(actions_of(setup::plan_for(input)),
                testing::ContainsRegex("write [^\n]*conf.next-diskhb\nwrite [^\n]*corosync.conf\n"
                                       "corosync-cfgtool -R\n.*rm -f [^\n]*conf.next-diskhb\n"));
}

TEST_F(removal_test, names_the_constraint_to_delete) {
    input.pacemaker.cib =
        R"(<configuration><resources><clone id="c"><primitive id="r" provider="diskhb"/></clone></resources><constraints>
        <rsc_location id="location-web-ip" rsc="web-ip"><rule id="rule">
        <expression id="location-web-ip-rule-expr" attribute="diskhb-network"/></rule></rsc_location></constraints></configuration>)";
    EXPECT_THAT([&] { setup::plan_for(input); },
                testing::ThrowsMessage<setup_error>(
                    testing::EndsWith("crm configure delete location-web-ip")));
}

TEST_F(removal_test, stops_daemons_only_after_corosync_has_released_them) {
    EXPECT_EQ(setup::plan_for(input).steps.back().needs, plan::precondition::released);
    input.running.links = {{0}};
    EXPECT_FALSE(setup::is_released(input));
    input.cluster.votes->has_device = false;
    EXPECT_TRUE(setup::is_released(input));
    input.running.links = {{0, 1}};
    EXPECT_FALSE(setup::is_released(input));
    input.running.links.reset();
    EXPECT_FALSE(setup::is_released(input));
    input.running.links = {{0}};
    input.cluster.votes->has_device = true;
    input.conf.items.push_back({"quorum.device.model", "net", 0});
    EXPECT_TRUE(setup::is_released(input));
}

}  // namespace
}  // namespace diskhb::cli::removal_plan_tests
