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

}  // namespace
}  // namespace diskhb::pacemaker::warnings_tests
