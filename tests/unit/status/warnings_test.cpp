// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/warnings.hpp"

#include <gmock/gmock.h>

namespace diskhb::pacemaker::warnings_tests {
namespace {

corosync::corosync_conf pair_with(const std::string& quorum) {
    return corosync::parse_corosync_conf(
        "nodelist {\nnode {\nnodeid: 1\nring0_addr: 192.0.2.1\n}\nnode {\nnodeid: 2\n"
        "ring0_addr: 192.0.2.2\n}\n}\nquorum {\nprovider: corosync_votequorum\n" +
            quorum + "\n}\n",
        "c.conf");
}

TEST(fence_race_warning, is_for_two_nodes_that_both_keep_quorum_when_the_ring_closes) {
    const auto conf = pair_with("two_node: 1");
    config::path_rules rules;
    for (const auto rule : {config::service_rule::unset, config::service_rule::close}) {
        rules.services = rule;
        EXPECT_EQ(fence_race_warning(conf, rules, "").value_or(finding()).level(),
                  protection::full);
    }
    EXPECT_FALSE(fence_race_warning(pair_with(""), rules, ""));
    rules.arbiter = config::quorum_arbiter::qdevice;
    EXPECT_FALSE(fence_race_warning(conf, rules, ""));
    rules = {};
    rules.services = config::service_rule::stay;
    EXPECT_FALSE(fence_race_warning(conf, rules, ""));
}

TEST(fence_race_warning, recommends_a_ping_before_sbd) {
    const auto warning_for = [](const std::string& agents) {
        const auto cib =
            "<cib><configuration><resources>" + agents + "</resources></configuration></cib>";
        return fence_race_warning(pair_with("two_node: 1"), {}, cib).value_or(finding()).fix;
    };
    const std::string sbd = "<primitive id='a' class='stonith' type='fence_sbd'/>";
    EXPECT_THAT(warning_for(""), testing::HasSubstr("--quorum=tie-breaker"));
    EXPECT_THAT(warning_for(sbd), testing::HasSubstr("fence_heuristics_ping"));
    EXPECT_EQ(warning_for(sbd + "<primitive id='b' class='stonith' type='fence_heuristics_ping'/>"),
              "");
}

TEST(pair_warning, is_for_two_nodes_that_need_each_other) {
    EXPECT_TRUE(pair_warning(pair_with("two_node: 0")));
    for (const char* const key :
         {"two_node: 1", "auto_tie_breaker: 1", "device {\nmodel: net\n}"}) {
        EXPECT_FALSE(pair_warning(pair_with(key))) << key;
    }
}

std::string pair_of(const std::string& name, const std::string& value) {
    return "<instance_attributes><nvpair name='" + name + "' value='" + value +
           "'/></instance_attributes>";
}

std::vector<finding> of_ping(const std::string& interval, const std::string& own = "",
                             const std::string& of_clone = "",
                             const std::string& rule = "<expression attribute='pingd'/>") {
    return ping_warnings("<cib><configuration><resources><clone>" + of_clone +
                         "<primitive id='gw' provider='pacemaker' type='ping'>" + own +
                         "<operations><op name='monitor' interval='" + interval +
                         "'/></operations></primitive></clone></resources><constraints>" + rule +
                         "</constraints></configuration></cib>");
}

TEST(ping_warnings, name_the_dampening_that_the_defaults_lack) {
    const auto found = of_ping("10s");
    ASSERT_EQ(found.size(), 1U);
    EXPECT_THAT(found[0].text, testing::HasSubstr("gw has dampen=5s and a monitor every 10 s"));
    EXPECT_EQ(found[0].fix, "run crm_resource -r gw -p dampen -v 15s");
    EXPECT_EQ(found[0].level(), protection::full);
}

TEST(ping_warnings, end_with_a_dampening_that_outlasts_the_interval_and_a_run) {
    for (const char* const enough : {"15s", "15", "15000ms", "1min"}) {
        EXPECT_EQ(of_ping("10", pair_of("dampen", enough)).size(), 0U) << enough;
    }
    EXPECT_EQ(of_ping("10", pair_of("dampen", "11s")).size(), 1U);
    EXPECT_EQ(of_ping("1m", pair_of("dampen", "30s")).size(), 1U);
    EXPECT_EQ(of_ping("10s", "", pair_of("dampen", "15s")).size(), 0U);
    EXPECT_EQ(of_ping("10s", pair_of("dampen", "0"), pair_of("dampen", "15s")).size(), 1U);
}

TEST(ping_warnings, need_a_rule_that_reads_the_attribute) {
    EXPECT_EQ(of_ping("10s", "", "", "").size(), 0U);
    EXPECT_EQ(of_ping("10s", pair_of("name", "up")).size(), 0U);
    EXPECT_EQ(of_ping("10s", pair_of("name", "up"), "", "<rule score-attribute='up'/>").size(), 1U);
}

TEST(ping_warnings, guess_no_value) {
    EXPECT_EQ(ping_warnings("").size(), 0U);
    EXPECT_EQ(of_ping("PT10S").size(), 0U);
    EXPECT_EQ(of_ping("10s", pair_of("dampen", "99999999999999999999")).size(), 0U);
    EXPECT_EQ(of_ping("10s", "<instance_attributes id-ref='shared'/>").size(), 0U);
}

}  // namespace
}  // namespace diskhb::pacemaker::warnings_tests
