// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker::nodes_tests {
namespace {

TEST(pacemaker_nodes, name_the_members) {
    const xml_node cib(R"(<cib><configuration><nodes><node id="1" uname="a"/>
      <node id="9" uname="9" type="remote"/></nodes></configuration><status>
      <node_state id="1" in_ccm="true"></node_state><node_state id="7" in_ccm="1800000000"/><node_state id="8" in_ccm="0"/>
      <node_state id="9" in_ccm="true" remote_node="true"/></status></cib>)");
    EXPECT_EQ(node_names_in(cib), (std::map<std::uint32_t, std::string>{{1, "a"}}));
    EXPECT_EQ(members_in(cib), (std::set<std::uint32_t>{1, 7}));
}

TEST(pacemaker_nodes, ignore_quorum_if_any_set_says_so) {
    const auto with = [](const std::string& policy) {
        return xml_node(
            R"(<cib><configuration><crm_config><set><nvpair name="no-quorum-policy" value="stop"/></set>
            <set><nvpair name="no-quorum-policy" value=")" +
            policy + R"("/></set></crm_config></configuration></cib>)");
    };
    EXPECT_TRUE(ignores_quorum(with("ignore")));
    EXPECT_TRUE(ignores_quorum(with("Ignore")));
    EXPECT_FALSE(ignores_quorum(with("freeze")));
}

TEST(pacemaker_nodes, have_the_fencing_properties_by_the_names_of_their_version) {
    const xml_node cib(R"(<cib><crm_config><set><nvpair name="stonith-enabled" value="on"/></set>
        <set id="cib-bootstrap-options"><nvpair name="stonith-enabled" value="off"/>
        <nvpair name="fencing-enabled" value="yes"/></set></crm_config></cib>)");
    EXPECT_EQ(fencing_property(cib, "enabled", false).second, "off");
    EXPECT_EQ(fencing_property(cib, "enabled", true).second, "yes");
}

TEST(pacemaker_nodes, await_a_fencing_only_where_it_can_be_tried) {
    const auto awaits = [](const std::string& has_quorum, const std::string& is_unclean,
                           const std::string& policy) {
        return awaits_fencing(
            xml_node("<r><summary><current_dc with_quorum='" + has_quorum +
                     "'/></summary><nodes><node unclean='" + is_unclean + "'/></nodes></r>"),
            xml_node("<cib><configuration><crm_config><nvpair name='no-quorum-policy' value='" +
                     policy + "'/></crm_config></configuration></cib>"));
    };
    EXPECT_TRUE(awaits("true", "true", "stop"));
    EXPECT_FALSE(awaits("true", "false", "stop"));
    EXPECT_FALSE(awaits("false", "true", "stop"));
    EXPECT_TRUE(awaits("false", "true", "ignore"));
}

TEST(pacemaker_nodes, are_in_standby_by_either_kind_of_attribute) {
    const xml_node cib(R"(<cib><configuration><nodes><node id="1"><set>
      <nvpair name="standby" value="On"/></set></node><node id="3"><set>
      <nvpair name="standby" value="off"/></set></node></nodes></configuration><status>
      <node_state id="7"><transient_attributes><set><nvpair name="standby" value="Y"/></set>
      </transient_attributes></node_state></status></cib>)");
    EXPECT_TRUE(is_in_standby(cib, 1) && is_in_standby(cib, 7));
    EXPECT_FALSE(is_in_standby(cib, 3));
}

}  // namespace
}  // namespace diskhb::pacemaker::nodes_tests
