// SPDX-License-Identifier: BSD-3-Clause
// How diskhb-attributes reads diskhb's own resources from the CIB.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "plugin/pacemaker/cib/pacemaker_agents.hpp"

namespace diskhb::pacemaker::agents_tests {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

std::vector<agent_resource> agents_of(const std::string& resources, const std::string& history = "",
                                      const std::string& rules = "") {
    return agent_resources_in(
        xml_node(fmt::format(
            R"(<cib><configuration><nodes><node id="1" uname="n1"/></nodes><resources>{}</resources>
        <constraints>{}</constraints></configuration><status><node_state id="1">
        <transient_attributes><instance_attributes><nvpair name="diskhb-spare" value="0"/>
        <nvpair name="diskhb-late"/><nvpair name="west-spare" value="1"/></instance_attributes></transient_attributes>
        <lrm><lrm_resources><lrm_resource id="r" provider="diskhb">{}</lrm_resource></lrm_resources></lrm>
        </node_state></status></cib>)",
            resources, rules, history)),
        1);
}

std::string primitive(const std::string& inside = "", const char* type = "ring") {
    return fmt::format(R"(<primitive id="r" provider="diskhb" type="{}">{}</primitive>)", type,
                       inside);
}

std::string set_of(const char* name, const char* value, const char* more = "",
                   const char* rule = "") {
    return fmt::format(
        R"(<instance_attributes {}>{}<nvpair name="{}" value="{}"/></instance_attributes>)", more,
        rule, name, value);
}

TEST(agent_resources, have_the_defaults_of_their_agents) {
    const auto ring = agents_of(primitive()).at(0);
    EXPECT_THAT(ring.command, ElementsAre("diskhb", "verdict", "--attributes"));
    EXPECT_EQ(ring.agent.dampen, 5s);
    EXPECT_EQ(ring.agent.written, (value_map{{"spare", "0"}}));
    EXPECT_FALSE(ring.agent.has_health || !ring.agent.in_rules.empty() || ring.agent.interval);
    const auto copy = agents_of(primitive("", "copy")).at(0);
    EXPECT_THAT(copy.command,
                ElementsAre("diskhb", "copy", "status", "--attributes", "--behind-max=10"));
    EXPECT_EQ(copy.agent.prefix, "diskhb-copy");
}

TEST(agent_resources, inherit_parameters_as_in_pacemaker) {
    const auto ring =
        agents_of(
            fmt::format(
                R"(<template id="t" provider="diskhb" type="ring">{}{}</template><clone>{}{}<primitive id="r" template="t">{}{}
        <instance_attributes id-ref="shared"/></primitive></clone><primitive>{}</primitive>)",
                set_of("dampen", "2m"), set_of("prefix", "no"), set_of("dampen", "1"),
                set_of("health", "True"), set_of("prefix", "low"),
                set_of("prefix", "west", "score='INFINITY'"),
                set_of("interface", "dhb1", "id='shared'")))
            .at(0);
    EXPECT_EQ(ring.agent.dampen, 2min);
    EXPECT_EQ(ring.agent.written, (value_map{{"spare", "1"}}));
    EXPECT_TRUE(ring.agent.has_health);
    EXPECT_EQ(ring.command.back(), "--ring=dhb1");
}

TEST(agent_resources, take_the_parameters_of_their_own_node) {
    const auto sets =
        set_of("socket", "/2", "",
               "<rule><expression attribute='#uname' operation='eq' value='n2'/></rule>") +
        set_of("socket", "/1", "",
               "<rule><expression attribute='#uname' operation='ne' value='n2'/></rule>");
    EXPECT_EQ(agents_of(primitive(sets)).at(0).socket, "/1");
}

TEST(agent_resources, are_left_out_if_their_agent_would_refuse_them) {
    for (const auto& bad : {set_of("dampen", "soon"), set_of("dampen", "99999999999999999999"),
                            set_of("prefix", "a b")}) {
        EXPECT_THAT(agents_of(primitive(bad)), IsEmpty()) << bad;
    }
    EXPECT_THAT(agents_of(primitive("", "other")), IsEmpty());
}

TEST(agent_resources, know_which_values_place_resources) {
    const auto ring =
        agents_of(
            primitive(set_of("health", "true")), "",
            "<rule><expression attribute='diskhb-cut-off'/><expression attribute='#kind'/></rule>")
            .at(0);
    EXPECT_THAT(ring.agent.in_rules, ElementsAre("cut-off", "health"));
}

TEST(agent_resources, have_the_interval_of_their_running_monitor) {
    const std::string failed = R"(<lrm_rsc_op id="r_last_failure_0" rc-code="1" interval="9000"/>)";
    const std::string runs = R"(<lrm_rsc_op id="r_monitor_7000" rc-code="0" interval="7000"/>)";
    EXPECT_EQ(agents_of(primitive(), runs + failed).at(0).agent.interval, 7s);
    EXPECT_EQ(agents_of(primitive(), failed).at(0).agent.interval, std::nullopt);
}

}  // namespace
}  // namespace diskhb::pacemaker::agents_tests
