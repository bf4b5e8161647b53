// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/dlm_check.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace diskhb::cli {
namespace {

std::string dlm_advice(const dlm_facts& facts) {
    std::string text;
    for (const auto& each : check_dlm(facts)) {
        text += each.how_bad == diagnostic::severity::advice ? each.text : "";
    }
    return text;
}

TEST(dlm_check, names_what_sctp_lacks) {
    dlm_facts facts{"#protocol=tcp\nprotocol = sctp\n", true, true, true, "", {"dhb0"}};
    EXPECT_EQ(dlm_advice(facts), "");
    facts.ruleset = "iifname \"dhb0\" drop\n";
    EXPECT_THAT(dlm_advice(facts), testing::HasSubstr("iifname dhb0 sctp dport 21064 accept"));
    facts.ruleset += "sctp dport 21064 accept\n";
    facts.has_sctp = false;
    EXPECT_THAT(dlm_advice(facts), testing::StartsWith("DLM needs the kernel module sctp"));
}

TEST(dlm_check, warns_of_a_protocol_that_changes_at_the_next_start) {
    EXPECT_THAT(dlm_advice({"protocol=tcp", true, true, true, "", {}}),
                testing::HasSubstr("has protocol=tcp, but the running DLM uses SCTP"));
    EXPECT_TRUE(check_dlm({"", true, false, false, "", {}}).empty());
}

}  // namespace
}  // namespace diskhb::cli
