// SPDX-License-Identifier: BSD-3-Clause
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::model::nodes_tests {
namespace {

xml_node state_with(const char* options) {
    return xml_node(fmt::format(R"(<r><summary><current_dc with_quorum="true"/>
      <cluster_options stonith-enabled="true" maintenance-mode="false" {}/></summary><nodes>
      <node name="a" id="1" type="member" online="true" standby="true"/>
      <node name="b" id="7" type="member" online="true" standby="true"/>
      <node name="c" id="8" type="member" online="false" expected_up="true"/>
      <node name="far" id="far" type="remote" online="true"/></nodes><resources>
      <resource resource_agent="stonith:x" managed="true"><node id="1"/></resource>
      <resource resource_agent="ocf:diskhb:ring" managed="true"><node id="1"/></resource>
      <resource resource_agent="ocf:x:y" managed="false" failed="true"><node id="1"/></resource>
      <group><resource managed="true"><node id="7"/></resource></group></resources></r>)",
                                options));
}

// `operation` is in the history of node 1.
xml_node cib_with(const char* operation, const char* properties = "") {
    return xml_node(fmt::format(R"(<cib><configuration><crm_config>{}</crm_config></configuration>
      <status><node_state id="1"><lrm><lrm_resources><lrm_resource><lrm_rsc_op {}/></lrm_resource>
      </lrm_resources></lrm></node_state><node_state id="7"><transient_attributes id="7">
      <instance_attributes id="s"><nvpair id="p" name="standby" value="Y"/>
      <nvpair name="#health-x" value="red"/><nvpair name="fail-count-x#start_0" value="1"/>
      </instance_attributes></transient_attributes></node_state></status></cib>)",
                                properties, operation));
}

pacemaker_nodes nodes_of(const xml_node& cib, const char* options = "") {
    return pacemaker_nodes_in(state_with(options), cib).value_or(pacemaker_nodes());
}

TEST(pacemaker_nodes, name_the_members_and_what_they_have_to_stop) {
    const xml_node cib(R"(<cib><configuration><nodes><node id="1" uname="a"/>
      <node id="9" uname="9" type="remote"/></nodes></configuration><status>
      <node_state id="1" in_ccm="true"><lrm><lrm_resources><lrm_resource id="db">
      <lrm_rsc_op id="db_last_0" operation="stop" op-status="-1"/></lrm_resource></lrm_resources>
      </lrm></node_state><node_state id="7" in_ccm="1800000000"/><node_state id="8" in_ccm="0"/>
      <node_state id="9" in_ccm="true" remote_node="true"/></status></cib>)");
    EXPECT_EQ(node_names_in(cib), (std::map<std::uint32_t, std::string>{{1, "a"}}));
    EXPECT_EQ(members_in(cib), (std::set<std::uint32_t>{1, 7}));
    EXPECT_EQ(nodes_of(cib).services.at(1), std::vector<std::string>{"db"});
    EXPECT_FALSE(nodes_of(cib).services.contains(8));
}

TEST(pacemaker_nodes, name_a_stop_that_has_begun_after_the_query) {
    const xml_node state(R"(<r><summary/><nodes><node id="1" type="member" online="true"/></nodes>
      <resources><resource id="db" managed="true"/></resources></r>)");
    for (const std::string last : {"start", "stop"}) {
        const xml_node cib(fmt::format(R"(<cib><status><node_state id="1"><lrm><lrm_resources>
          <lrm_resource id="db"><lrm_rsc_op id="db_last_0" operation="{}" rc-code="0"/>
          </lrm_resource></lrm_resources></lrm></node_state></status></cib>)",
                                       last));
        const auto found = pacemaker_nodes_in(state, cib).value_or(pacemaker_nodes());
        EXPECT_EQ(found.services.at(1).size(), last == "start" ? 1U : 0U);
    }
}

TEST(pacemaker_nodes, count_only_services_that_stonith_would_free) {
    const auto found = nodes_of(cib_with("")).cluster;
    ASSERT_EQ(found.nodes.size(), 3U);
    EXPECT_TRUE(found.can_fence && found.has_quorum && found.nodes[2].is_lost);
    EXPECT_FALSE(found.nodes[0].runs_services || found.nodes[0].has_our_standby);
    EXPECT_TRUE(found.nodes[1].runs_services && found.nodes[1].has_our_standby);
    // The operation, whether the node is busy, and whether it is stopping.
    const std::vector<std::tuple<const char*, bool, bool>> cases{
        {"id='x_last_0' operation='stop' op-status='-1' rc-code='193'", true, true},
        {"id='x_last_0' operation='start' op-status='-1' rc-code='193'", true, false},
        {"id='x_last_0' operation='stop' op-status='2' rc-code='1'", true, false},
        {"id='x_last_0' operation='stop' op-status='0' rc-code='0'", false, false},
        {"id='x_last_0' operation='monitor' op-status='-1' rc-code='193'", false, false},
        {"id='x_last_failure_0' operation='stop' op-status='2' rc-code='1'", false, false}};
    for (const auto& [operation, is_busy, is_stopping] : cases) {
        const auto node = nodes_of(cib_with(operation)).cluster.nodes.at(0);
        EXPECT_EQ(node.runs_services, is_busy) << operation;
        EXPECT_EQ(node.is_stopping, is_stopping) << operation;
    }
    EXPECT_FALSE(pacemaker_nodes_in(xml_node("<r/>"), cib_with("")));
}

TEST(pacemaker_nodes, have_the_fencing_properties_by_the_names_of_their_version) {
    const auto usual = nodes_of(cib_with(""));
    EXPECT_FALSE(usual.fences_off);
    EXPECT_EQ(usual.cluster.fence_attempts, 10U);
    const auto cib = cib_with("", R"(<set><nvpair name="stonith-max-attempts" value="4"/></set>
        <set id="cib-bootstrap-options"><nvpair name="stonith-action" value="poweroff"/>
        <nvpair name="fencing-action" value="reboot"/><nvpair name="stonith-max-attempts" value="2"/></set>)");
    const auto older = nodes_of(cib, "stonith-timeout-ms='144000'");
    EXPECT_TRUE(older.fences_off);
    EXPECT_EQ(older.fence_timeout.count(), 144);
    EXPECT_EQ(older.cluster.fence_attempts, 2U);
    const auto newer = nodes_of(cib, "fencing-enabled='true' fencing-timeout-ms='30000'");
    EXPECT_FALSE(newer.fences_off);
    EXPECT_EQ(newer.fence_timeout.count(), 30);
    EXPECT_EQ(newer.cluster.fence_attempts, 2U);
}

TEST(pacemaker_nodes, show_a_service_that_should_run_and_runs_nowhere) {
    const auto is_homeless = [](const std::string& resources, const char* operation = "") {
        const xml_node state("<r><summary/><resources>" + resources + "</resources></r>");
        return pacemaker_nodes_in(state, cib_with(operation))
            .value_or(pacemaker_nodes())
            .cluster.has_homeless_service;
    };
    const std::string stopped = "<resource managed='true'/>";
    const std::string runs = "<resource managed='true' role='Unpromoted'><node/></resource>";
    const std::string promoted = "<resource managed='true' role='Promoted'><node/></resource>";
    const std::vector<std::pair<std::string, bool>> cases{
        {stopped, true},
        {runs, false},
        {"<group>" + runs + stopped + "</group>", true},
        {"<clone>" + stopped + stopped + "</clone>", true},
        {"<clone>" + runs + stopped + "</clone>", false},
        {"<clone><group>" + runs + "</group><group>" + stopped + "</group></clone>", false},
        {"<clone multi_state='true'>" + runs + stopped + "</clone>", true},
        {"<clone multi_state='true'>" + promoted + stopped + "</clone>", false},
        {"<resource managed='false'/>", false},
        {"<resource managed='true' target_role='Stopped'/>", false},
        {"<resource managed='true' orphaned='true'/>", false},
        {"<resource managed='true' resource_agent='stonith:x'/>", false},
        {"<clone><resource managed='true' resource_agent='ocf:diskhb:ring'/></clone>", false}};
    for (const auto& [resources, expected] : cases) {
        EXPECT_EQ(is_homeless(resources), expected) << resources;
    }
    EXPECT_FALSE(is_homeless(stopped, "operation='stop' op-status='-1'"));
}

TEST(pacemaker_nodes, move_only_while_they_stop_what_the_administrator_has_sent_away) {
    const auto is_moving = [](const char* constraint, int status = -1) {
        return nodes_of(xml_node(fmt::format(R"(<cib><configuration><resources>
          <group id="g"><primitive id="p"/></group></resources>
          <constraints><rsc_location {}</rsc_location></constraints></configuration>
          <status><node_state id="1"><lrm><lrm_resources><lrm_resource id="p">
          <lrm_rsc_op id="p_last_0" operation="stop" op-status="{}"/>
          </lrm_resource></lrm_resources></lrm></node_state></status></cib>)",
                                             constraint, status)))
            .cluster.nodes.at(0)
            .is_moving;
    };
    const std::vector<std::pair<const char*, bool>> cases{
        {"id='cli-ban-g-on-a' rsc='g' node='a'>", true},
        {"id='cli-ban-g-on-b' rsc='g' node='b'>", false},
        {"id='cli-prefer-p' rsc='p' node='b'>", true},
        {"id='cli-prefer-p' rsc='p' node='a'>", false},
        {"id='cli-prefer-q' rsc='q' node='b'>", false},
        {"id='cli-ban-g-on-a' rsc='g'><rule><expression attribute='#uname' value='a'/></rule>",
         true},
        {"id='home' rsc='g' node='b'>", false}};
    for (const auto& [constraint, expected] : cases) {
        EXPECT_EQ(is_moving(constraint), expected) << constraint;
    }
    EXPECT_FALSE(is_moving(cases.front().first, 0));
}

TEST(pacemaker_nodes, have_one_standby_among_their_attributes) {
    const auto cib = cib_with("");
    EXPECT_TRUE(xml_node(standby_update(cib, 7)).has("//*[@id='s']/nvpair[@id='p']"));
    EXPECT_TRUE(cib.has(our_standby_xpath(7)));
    EXPECT_FALSE(cib.has(our_standby_xpath(1)));
    EXPECT_TRUE(is_in_standby(cib, 7));
    EXPECT_FALSE(is_in_standby(cib, 3));
}

}  // namespace
}  // namespace diskhb::model::nodes_tests
