// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/cib.hpp"

#include <gmock/gmock.h>

#include "plugin/health/service_check.hpp"
#include "plugin/model/pacemaker_nodes.hpp"

namespace diskhb::cli::cib_tests {
namespace {

using testing::ElementsAre;

// crmsh keeps a comment as it was typed.
constexpr const char* cib = R"(<cib><configuration><resources>
  <primitive id="fence" class="stonith"><!--# the timeout must stay < 60 s--></primitive>
  <clone id="ring-clone"><primitive id='ring' provider='diskhb' type='ring'/></clone>
  <group id="base"><primitive id="dlm"/><primitive id="q" provider="diskhb" type="quorum"/></group>
</resources><constraints>
  <rsc_location id="diskhb-follow-web" rsc="web"><rule><expression attribute="diskhb-cut-off"/></rule></rsc_location>
  <rsc_location id="diskhb-follow-me" rsc="web" node="n1"/>
</constraints></configuration></cib>)";

TEST(agents_in, takes_nothing_of_the_owner_for_ours) {
    const auto found = agents_in(cib);
    EXPECT_THAT(found.ids, ElementsAre("ring-clone", "ring", "q"));
    EXPECT_EQ(found.dependant, "");
    const model::xml_node rest(model::xml_node(cib).text_without(former_rules_xpath));
    EXPECT_THAT(rest.values("//rsc_location/@id"), ElementsAre("diskhb-follow-me"));
    EXPECT_TRUE(agents_in(std::string(cib, 300)).ids.empty());
}

TEST(pacemaker_nodes, count_only_services_that_stonith_would_free) {
    const model::xml_node state(R"(<r><summary><current_dc with_quorum="true"/>
      <cluster_options stonith-enabled="true" maintenance-mode="false"/></summary><nodes>
      <node name="a" id="1" type="member" online="true" standby="true"/>
      <node name="b" id="7" type="member" online="true" standby="true"/>
      <node name="far" id="far" type="remote" online="true"/></nodes><resources>
      <resource resource_agent="stonith:x" managed="true"><node name="a"/></resource>
      <resource resource_agent="ocf:diskhb:ring" managed="true"><node name="a"/></resource>
      <resource resource_agent="ocf:x:y" managed="false"><node name="a"/></resource>
      <group><resource managed="false" failed="true"><node name="b"/></resource></group></resources></r>)");
    const model::xml_node status(R"(<transient_attributes id="7"><instance_attributes id="s">
      <nvpair id="p" name="standby" value="Y"/></instance_attributes></transient_attributes>)");
    EXPECT_TRUE(model::xml_node(standby_update(status, 7)).has("//*[@id='s']/nvpair[@id='p']"));
    EXPECT_TRUE(pacemaker_nodes_in(state, model::xml_node("<lrm_rsc_op on_node='a'/>"))
                    .value_or(model::pacemaker_nodes())
                    .cluster.nodes.at(0)
                    .runs_services);
    const auto found = pacemaker_nodes_in(state, status).value_or(model::pacemaker_nodes()).cluster;
    ASSERT_EQ(found.nodes.size(), 2U);
    EXPECT_TRUE(found.can_fence);
    EXPECT_FALSE(found.nodes[0].runs_services || found.nodes[0].has_our_standby);
    EXPECT_TRUE(found.nodes[1].runs_services && found.nodes[1].has_our_standby);
    EXPECT_FALSE(pacemaker_nodes_in(model::xml_node("<r/>"), state));
}

TEST(check_services, degrades_a_cluster_whose_services_would_stay_unasked) {
    control::services_status services{"", true, ""};
    EXPECT_TRUE(health::check_services(services, false).empty());
    EXPECT_EQ(health::check_services(services, true).at(0).level(), protection::degraded);
    services.has_ha_guests = true;
    EXPECT_THAT(health::check_services(services, false).at(0).fix, testing::EndsWith("--apply"));
    services = {"auto", true, "", true};
    EXPECT_EQ(health::check_services(services, true).at(0).level(), protection::degraded);
    services.has_standby_process = true;
    EXPECT_TRUE(health::check_services(services, true).empty());
}

TEST(check_services, degrades_a_cluster_in_which_a_node_has_gone_back) {
    control::services_status services{"auto", true, "", true};
    services.has_standby_process = true;
    std::vector<control::ring_status> rings(1);
    auto& peer = rings.front().peers.emplace_back();
    peer.state = "alive";
    for (const char* version : {"0.4.0", "0.10.0"}) {
        peer.program_version = std::string(version);
        EXPECT_TRUE(health::check_older_nodes(services, rings).empty());
    }
    peer.program_version = std::string("0.3.0");
    EXPECT_EQ(health::check_older_nodes(services, rings).at(0).level(), protection::degraded);
    services.would_move = false;
    EXPECT_TRUE(health::check_older_nodes(services, rings).empty());
}

}  // namespace
}  // namespace diskhb::cli::cib_tests
