// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/cib.hpp"

#include <gmock/gmock.h>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/findings/service_check.hpp"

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

TEST(check_services, only_notes_that_an_upgraded_cluster_lacks_the_rule) {
    control::services_status services{"", true, ""};
    EXPECT_TRUE(health::check_services(services, false).empty());
    services.has_ha_guests = true;
    for (const bool has_pacemaker : {false, true}) {
        const auto found = health::check_services(services, has_pacemaker).at(0);
        EXPECT_EQ(found.how_bad, finding::severity::note);
        EXPECT_EQ(found.level(), protection::full);
        EXPECT_THAT(found.fix, testing::EndsWith("--apply"));
    }
    services.has_time_limit = true;
    EXPECT_TRUE(health::check_services(services, false).empty());
}

TEST(check_services, degrades_a_node_that_has_neither_the_key_nor_the_former_rules) {
    const control::services_status services{"", true, ""};
    cib_agents agents;
    agents.has_placement = true;
    EXPECT_EQ(health::check_services(services, true, agents).at(0).level(), protection::degraded);
    agents.has_former_rules = true;
    EXPECT_EQ(health::check_services(services, true, agents).at(0).level(), protection::full);
}

TEST(check_services, degrades_a_cluster_in_which_nothing_would_set_the_standby) {
    control::services_status services{"auto", true, "", true};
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
