// SPDX-License-Identifier: BSD-3-Clause
// The command that the plan prints. tests/lab/setup/test_firewalls.py runs it.
#include <gmock/gmock.h>

#include "plan_fixture.hpp"

namespace diskhb::cli::firewall_plan_tests {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

constexpr const char* ufw_copy =
    R"(ufw show added | awk '$4 == "on" && $5 == "eth0" { $5 = "dhb0r"; print }' | sh -e)";

// A table that drops all but what `rules` accept.
plan::plan_facts behind(const char* table, const char* chain, const char* rules) {
    auto input = plain_cluster(2);
    input.host.firewall.tables = daemon::parse_nft(fmt::format(
        "table {0} {{\n\tchain input {{\n\t\ttype filter hook input priority 0; policy drop;\n"
        "\t\tjump {1}\n\t}}\n\tchain {1} {{\n{2}\n\t}}\n}}\n",
        table, chain, rules));
    return input;
}

plan::plan_facts ufw(const char* rules) { return behind("ip filter", "ufw-user-input", rules); }

TEST(firewall_plan, opens_only_our_ports_in_ufw) {
    EXPECT_EQ(
        setup::plan_for(ufw("tcp dport 22 accept\nudp dport 5404-5405 accept")).firewall_command,
        "ufw prepend allow in on dhb0 to any port 5406 proto udp && "
        "ufw prepend allow in on eth0 to any port 5404 proto tcp && "
        "ufw prepend allow in on dhb0r to any port 5404 proto tcp");
    EXPECT_EQ(setup::plan_for(ufw("th dport 5404-5406 accept")).firewall_command, "");
}

TEST(firewall_plan, repeats_the_rules_of_the_nic_in_ufw) {
    auto plan = setup::plan_for(ufw("th dport 5404-5406 accept\niifname eth0 tcp dport 22 accept"));
    EXPECT_EQ(plan.firewall_command, ufw_copy);
    EXPECT_THAT(plan.notes, Not(Contains(HasSubstr("firewall"))));
    plan = setup::plan_for(
        ufw("th dport 5404-5406 accept\niifname eth0 tcp dport 22 accept\ntcp dport 22 drop"));
    EXPECT_THAT(plan.notes, Contains(HasSubstr("before the one that drops them")));
}

TEST(firewall_plan, adds_the_port_of_the_drill_to_the_service_of_firewalld) {
    auto input = behind("inet firewalld", "zones", "udp dport 5404-5412 accept");
    EXPECT_THAT(setup::plan_for(input).firewall_command,
                testing::EndsWith("--permanent --zone=\"$zone\" --add-port=5404/tcp"));
    input.wish.without_peers = true;
    EXPECT_EQ(setup::plan_for(input).firewall_command, "");
}

TEST(firewall_plan, names_the_port_in_a_rule_for_the_nic) {
    const auto plan = setup::plan_for(behind("inet f", "c", "udp dport 5404-5412 accept"));
    EXPECT_EQ(plan.firewall_command, "");
    EXPECT_THAT(plan.notes,
                Contains(HasSubstr("iifname eth0 meta l4proto tcp th dport 5404 accept")));
}

TEST(firewall_plan, puts_no_odd_name_into_a_command_without_quotes) {
    for (auto input : {ufw(""), behind("inet firewalld", "zones", ""), behind("inet f", "c", "")}) {
        input.host.addresses.back().interface = "$(x)";
        const auto plan = setup::plan_for(input);
        EXPECT_THAT(plan.firewall_command, AllOf(Not(HasSubstr("=$(x)")), Not(HasSubstr(" $(x)"))));
        EXPECT_THAT(plan.notes, Not(Contains(testing::ContainsRegex("(iifname|in on) [$]"))));
        EXPECT_TRUE(plan.firewall_command.contains("'$(x)'") ||
                    testing::Matches(Contains(HasSubstr("by hand")))(plan.notes));
    }
}

}  // namespace
}  // namespace diskhb::cli::firewall_plan_tests
