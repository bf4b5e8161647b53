// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/leftovers.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace diskhb::pacemaker::leftovers_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr const char* our_delay =
    "<nvpair id='diskhb-fencing-delay' name='transition-delay' value='400ms'/>";

std::string node(int id, const char* standby, bool is_member = true) {
    return fmt::format(R"(<node_state id="{0}" in_ccm="{1}"><transient_attributes><set>
        <nvpair id="standby-{0}" name="standby" value="{2}"/></set></transient_attributes>
        </node_state>)",
                       id, is_member, standby);
}

xml_node cib_with(const std::string& nodes, const std::string& pairs = "",
                  const char* set = "diskhb-fencing") {
    return xml_node(fmt::format(R"(<cib><configuration><crm_config><set id="{}">{}</set>
        </crm_config></configuration><status>{}</status></cib>)",
                                set, pairs, nodes));
}

// These return the ids of what would be deleted.
std::vector<std::string> standby_in(const std::string& nodes, bool has_network) {
    const auto cib = cib_with(nodes);
    return cib.values(leftover_standby(cib, 1, has_network).value_or("/none") + "/@id");
}

std::vector<std::string> delay_in(const xml_node& cib) {
    return cib.values(leftover_delay(cib).value_or("/none") + "/@id");
}

TEST(leftovers, are_only_our_standby_of_this_node) {
    EXPECT_THAT(standby_in(node(1, "Y") + node(2, "Y"), true), ElementsAre("standby-1"));
    for (const char* value : {"on", "true", "y", "off"}) {
        EXPECT_THAT(standby_in(node(1, value) + node(2, "Y"), true), IsEmpty()) << value;
    }
}

TEST(leftovers, keep_services_off_a_node_without_network_while_another_can_run_them) {
    EXPECT_THAT(standby_in(node(1, "Y") + node(2, "off"), false), IsEmpty());
    EXPECT_THAT(standby_in(node(1, "Y") + node(2, "off"), true), ElementsAre("standby-1"));
    EXPECT_THAT(standby_in(node(1, "Y") + node(2, "on"), false), ElementsAre("standby-1"));
    EXPECT_THAT(standby_in(node(1, "Y") + node(2, "off", false), false), ElementsAre("standby-1"));
}

TEST(leftovers, are_no_property_of_the_owner) {
    EXPECT_THAT(delay_in(cib_with("", our_delay)), ElementsAre("diskhb-fencing"));
    EXPECT_THAT(delay_in(cib_with("", "")), ElementsAre("diskhb-fencing"));
    EXPECT_THAT(delay_in(cib_with("", std::string("<nvpair id='other'/>") + our_delay)),
                ElementsAre("diskhb-fencing-delay"));
    EXPECT_THAT(delay_in(cib_with("", "<nvpair id='diskhb-fencing-delay' value='5s'/>")),
                IsEmpty());
    EXPECT_THAT(delay_in(cib_with("", our_delay, "cib-bootstrap-options")), IsEmpty());
}

TEST(leftovers, keep_the_delay_while_a_member_may_be_fenced_for_its_standby) {
    EXPECT_THAT(delay_in(cib_with(node(2, "Y"), our_delay)), IsEmpty());
    EXPECT_THAT(delay_in(cib_with(node(1, "on") + node(2, "Y", false), our_delay)),
                ElementsAre("diskhb-fencing"));
}

}  // namespace
}  // namespace diskhb::pacemaker::leftovers_tests
