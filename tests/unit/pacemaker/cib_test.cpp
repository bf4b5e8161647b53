// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/cib.hpp"

#include <gmock/gmock.h>

#include "plugin/pacemaker/cib/xml.hpp"

namespace diskhb::pacemaker::cib_tests {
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
    const xml_node rest(xml_node(cib).text_without(former_rules_xpath));
    EXPECT_THAT(rest.values("//rsc_location/@id"), ElementsAre("diskhb-follow-me"));
    EXPECT_TRUE(agents_in(std::string(cib, 300)).ids.empty());
}

}  // namespace
}  // namespace diskhb::pacemaker::cib_tests
