// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/service_rules.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace diskhb::cli::service_rules_tests {
namespace {

using testing::HasSubstr;

std::string cib_with(const std::string& constraints, const std::string& rest = "") {
    return R"(<cib><configuration><resources><primitive id="far" type="IPaddr2"/>
        <group id="web"><primitive id="ip" type="IPaddr2"><nvpair id="a" name="ip" value="near"/></primitive></group>
        <primitive id="fs" type="Filesystem"/>
        <clone id="db"><nvpair id="b" name="promotable" value="True"/><primitive id="sql"/></clone>
        </resources><constraints>)" +
           constraints + "</constraints>" + rest + "</configuration></cib>";
}

service web_in(const std::string& cib, std::size_t nodes = 2) {
    const auto all =
        services_in(cib, nodes, [](const auto& ip, const auto&) { return ip == "near"; }).services;
    EXPECT_EQ(all.size(), 1U);
    return all.at(0);
}

TEST(service_rules, cover_the_group_of_an_address_on_corosyncs_ports) {
    const auto cib = cib_with("");
    EXPECT_EQ(web_in(cib).id, "web");
    EXPECT_TRUE(web_in(cib).lacks_rule());
    const auto ruled = with_rules(cib, {web_in(cib)});
    EXPECT_THAT(findings_of(web_in(ruled), true), testing::IsEmpty());
    EXPECT_EQ(without_rules(ruled), cib);
}

TEST(service_rules, count_the_former_rule_only_among_three_nodes) {
    const auto cib = cib_with(R"(<rsc_location id="l" rsc-pattern="^w"><rule id="r" score="100000">
        <expression id="e" attribute="diskhb-network"/></rule></rsc_location>)");
    EXPECT_FALSE(web_in(cib, 2).has_rule);
    EXPECT_TRUE(web_in(cib, 3).has_rule);
}

TEST(service_rules, promote_no_replica) {
    const auto web = web_in(cib_with(R"(<rsc_colocation id="c" rsc="fs" with-rsc="db"/>
        <rsc_colocation id="d"><resource_ref id="ip"/><resource_ref id="fs"/></rsc_colocation>)"));
    EXPECT_FALSE(web.lacks_rule());
    EXPECT_THAT(findings_of(web, true).at(0).fix, HasSubstr("replica of db that lags: pcs"));
}

TEST(service_rules, override_no_ban) {
    const std::string ban = R"(<rsc_location id="l" rsc="ip" node="n2" score="-50"/>)";
    const auto rule = web_in(cib_with(ban)).rule_xml();
    EXPECT_THAT(rule, HasSubstr(R"("#uname" operation="ne" value="n2")"));
    EXPECT_EQ(web_in(cib_with(ban + rule)).defeat, "");
    EXPECT_THAT(web_in(cib_with(ban + web_in(cib_with("")).rule_xml())).defeat, HasSubstr("on n2"));
    EXPECT_FALSE(web_in(cib_with("", R"(<nvpair id="s" name="symmetric-cluster" value="no"/>)"))
                     .lacks_rule());
}

TEST(service_rules, name_a_preference_or_stickiness_that_defeats_them) {
    for (const std::string score : {"100", "INFINITY"}) {
        for (const auto& cib :
             {cib_with(R"(<rsc_location id="this" rsc="web" node="n1" score=")" + score + "\"/>"),
              cib_with("", R"(<nvpair id="this" name="resource-stickiness" value=")" + score +
                               "\"/>")}) {
            EXPECT_EQ(web_in(cib).defeat.find("this keeps") == std::string::npos, score == "100");
        }
    }
}

}  // namespace
}  // namespace diskhb::cli::service_rules_tests
