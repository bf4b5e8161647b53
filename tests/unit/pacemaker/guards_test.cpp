// SPDX-License-Identifier: BSD-3-Clause
// What the CIB and the agents' metadata say about a node without network.
#include <gmock/gmock.h>

#include "plugin/pacemaker/cib/pacemaker_guards.hpp"
#include "plugin/pacemaker/policy/withheld_losses.hpp"

namespace diskhb::pacemaker::guards_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::string pair_of(const std::string& name, const std::string& value) {
    return "<nvpair name='" + name + "' value='" + value + "'/>";
}

xml_node cib_with(const std::string& properties, const std::string& resources = "",
                  const std::string& rest = "") {
    return xml_node("<cib><configuration><crm_config><cluster_property_set>" + properties +
                    "</cluster_property_set></crm_config><resources>" + resources + "</resources>" +
                    rest + "</configuration></cib>");
}

TEST(cluster_guards, have_no_fencing_if_either_name_turns_it_off) {
    EXPECT_TRUE(guards_in(cib_with("")).has_fencing);
    EXPECT_TRUE(guards_in(cib_with(pair_of("stonith-enabled", "true"))).has_fencing);
    EXPECT_FALSE(guards_in(cib_with(pair_of("fencing-enabled", "No"))).has_fencing);
    EXPECT_FALSE(guards_in(cib_with(pair_of("fencing-enabled", "true") +
                                    pair_of("stonith-enabled", "false")))
                     .has_fencing);
}

TEST(cluster_guards, know_what_runs_without_quorum) {
    const auto frozen = cib_with(pair_of("no-quorum-policy", "Freeze"));
    EXPECT_TRUE(guards_in(cib_with("")).stops_without_quorum);
    EXPECT_FALSE(guards_in(frozen).stops_without_quorum);
    EXPECT_FALSE(may_start_without_quorum(frozen));
    EXPECT_FALSE(guards_in(cib_with(pair_of("no-quorum-policy", "ignore"))).stops_without_quorum);

    const auto nothing =
        "<meta_attributes>" + pair_of("requires", "nothing") + "</meta_attributes>";
    const auto starts = [](const std::string& resources, const std::string& rest = "") {
        return may_start_without_quorum(cib_with("", resources, rest));
    };
    EXPECT_TRUE(starts("<primitive>" + nothing + "</primitive>"));
    EXPECT_TRUE(starts("<group>" + nothing + "<primitive/></group>"));
    EXPECT_TRUE(starts("<template class='ocf'>" + nothing + "</template>"));
    EXPECT_TRUE(starts("", "<rsc_defaults>" + nothing + "</rsc_defaults>"));
    EXPECT_FALSE(starts("<clone>" + nothing + "<primitive provider='diskhb'/></clone>"));
    EXPECT_FALSE(starts("<primitive class='stonith'>" + nothing + "</primitive>"));
}

TEST(carrier_watchers_in, follow_the_metadata) {
    const auto default_in = [](const std::string& parameter) {
        return watches_by_default(xml_node("<resource-agent><parameters>" + parameter +
                                           "</parameters></resource-agent>"));
    };
    const std::string begin = "<parameter name='check_link_status'><content default=";
    EXPECT_EQ(default_in("<parameter name='ip'/>"), std::nullopt);
    EXPECT_EQ(default_in(begin + "'true'/></parameter>"), true);
    EXPECT_EQ(default_in(begin + "'false'/></parameter>"), false);
}

TEST(carrier_watchers_in, follow_the_parameters) {
    const std::string agent = " class='ocf' provider='heartbeat' type='IPaddr2'";
    const auto set = [](const std::string& value, const std::string& rule = "") {
        return "<instance_attributes id='" + value + "'>" + rule +
               pair_of("check_link_status", value) + "</instance_attributes>";
    };
    const auto vip = [&](const std::string& id, const std::string& content) {
        return "<primitive id='" + id + "'" + agent + ">" + content + "</primitive>";
    };
    const auto cib = cib_with(
        "", vip("plain", "") + vip("off", set("false")) + vip("on", set("yes")) +
                vip("ruled", set("no", "<rule/>")) +
                vip("referring", "<instance_attributes id-ref='yes'/>") + "<group>" + set("off") +
                vip("member", "") + "</group><template id='t'" + agent + "/>" +
                "<primitive id='templated' template='t'/><primitive id='unit' class='systemd'/>" +
                "<bundle id='bundle'><network ip-range-start='10.0.0.1'/></bundle>");
    EXPECT_THAT(ocf_agents_in(cib), ElementsAre("heartbeat/IPaddr2"));
    EXPECT_THAT(carrier_watchers_in(cib, {}), IsEmpty());
    EXPECT_THAT(carrier_watchers_in(cib, {{"heartbeat/IPaddr2", true}}),
                ElementsAre("bundle", "on", "plain", "referring", "ruled", "templated"));
    EXPECT_THAT(carrier_watchers_in(cib, {{"heartbeat/IPaddr2", false}}),
                ElementsAre("on", "referring"));
}

TEST(withheld_losses, are_made_up_for_when_the_reason_ends) {
    using namespace std::chrono_literals;
    withheld_losses losses;
    bool is_lit = true;
    const auto due = [&](const std::set<std::string>& kept, bool is_left_out, auto now) {
        return losses.step(kept, is_left_out, [&](const std::string&) { return is_lit; }, now);
    };
    EXPECT_THAT(due({"eth0"}, true, 0s), IsEmpty());
    is_lit = false;
    EXPECT_THAT(due({"eth0"}, true, 10s), IsEmpty()) << "NetworkManager would still wait";
    EXPECT_THAT(due({"eth0"}, false, 60s), IsEmpty());
    EXPECT_THAT(due({"eth0"}, true, 61s), ElementsAre("eth0"));
    EXPECT_THAT(due({}, false, 62s), ElementsAre("eth0"));
    is_lit = true;
    EXPECT_THAT(due({}, true, 63s), IsEmpty());
    is_lit = false;
    EXPECT_THAT(due({}, true, 64s), IsEmpty());
    EXPECT_THAT(due({}, true, 90s), IsEmpty()) << "that loss is NetworkManager's own matter";
}

}  // namespace
}  // namespace diskhb::pacemaker::guards_tests
