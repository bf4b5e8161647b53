// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/dlm_check.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/status/facts/dlm.hpp"
#include "plugin/status/facts/network_users.hpp"

namespace diskhb::cli::dlm_check_test {
namespace {

using testing::HasSubstr;
using enum control::dlm_protocol;

std::string said(const dlm_facts& facts) {
    std::string text;
    for (const auto& each : check_dlm(facts)) {
        text += each.text;
    }
    return text;
}

std::string said_of(std::vector<daemon::firewall_table> tables) {
    return said({{sctp, sctp}, true, {std::move(tables), {}}, {{.interface = "dhb0"}}});
}

std::string table(const std::string& hook, const std::string& policy, const std::string& rules) {
    return "table inet f {\nchain c {\ntype filter hook " + hook + " priority filter; policy " +
           policy + ";\n" + rules + "\n}\n}\n";
}

TEST(dlm_check, reads_the_protocol_as_dlm_controld_does) {
    for (const char* conf : {"protocol=tcp\nprotocol = sctp\n", "protocol=SCTP", "protocol=1"}) {
        EXPECT_EQ(status::dlm_protocol_in(conf, ""), sctp) << conf;
    }
    for (const char* conf : {"", "#protocol=sctp", "protocol=detect"}) {
        EXPECT_EQ(status::dlm_protocol_in(conf, ""), tcp) << conf;
        EXPECT_EQ(status::dlm_protocol_in(conf, "totem {\n  rrp_mode: none\n}"), tcp) << conf;
        EXPECT_EQ(status::dlm_protocol_in(conf, "totem {\n  rrp_mode: passive\n}"), sctp) << conf;
    }
    EXPECT_EQ(status::dlm_protocol_in("protocol=tcp", "rrp_mode: passive"), tcp);
}

TEST(dlm_check, names_a_missing_module_and_an_unreadable_firewall) {
    EXPECT_THAT(said({{sctp, sctp}, false}), HasSubstr("needs the kernel module sctp"));
    EXPECT_THAT(said({{sctp, sctp}, true, {{}, {"nft: timed out"}}}), HasSubstr("nft: timed out"));
}

TEST(dlm_check, finds_firewalls_that_drop_sctp_on_the_ring) {
    for (const auto& ruleset : {
             table("input", "drop", R"(iifname "eth0" sctp dport 21064 accept)"),
             table("input", "drop", "sctp dport 5405 accept"),
             table("input", "drop", "iifname dhb0 log"),
             table("input", "accept",
                   "iifname eth0 goto a\niifname dhb0 goto b\n}\n"
                   "chain a {\nsctp dport 21064 accept\n}\nchain b {\nreject"),
             table("input", "drop", R"(tcp dport 22 accept comment "not sctp")"),
             table("input", "accept", "meta l4proto sctp drop"),
             table("input", "accept", R"(iifname != "eth0" drop)"),
             table("input", "accept", "iifname dhb0 udp dport 5406 accept\niifname dhb0 drop"),
             table("input", "accept", "counter packets 3 bytes 9 reject with icmpx no-route"),
             table("input", "accept", "sctp dport 21064 accept") + table("input", "drop", ""),
         }) {
        EXPECT_THAT(said_of(daemon::parse_nft(ruleset)),
                    HasSubstr("nft insert rule inet f c iifname dhb0 meta l4proto sctp accept"))
            << ruleset;
    }
    EXPECT_THAT(said_of(daemon::parse_nft(table("output", "drop", ""))), HasSubstr("oifname dhb0"));
    EXPECT_THAT(said_of(daemon::parse_iptables(
                    "iptables", "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -j REJECT\n")),
                HasSubstr("iptables -I INPUT -i dhb0 -p sctp -j ACCEPT"));
}

TEST(dlm_check, a_called_chain_has_the_direction_of_its_caller) {
    const auto calling = [](const char* hook, const char* policy, const std::string& rule) {
        return said_of(daemon::parse_nft(table(hook, policy, "jump a\n}\nchain a {\n" + rule)));
    };
    EXPECT_THAT(calling("output", "accept", "drop"), HasSubstr("outgoing"));
    EXPECT_EQ(calling("output", "drop", "sctp dport 21064 accept"), "");
    EXPECT_EQ(calling("output", "accept", "iifname dhb0 drop"), "");
    EXPECT_EQ(calling("forward", "accept", "drop"), "");
}

TEST(dlm_check, peers_cover_dlm_only_if_they_work_on_the_first_network) {
    corosync::corosync_conf conf;
    conf.links[0].configured = conf.links[1].configured = conf.links[2].configured = true;
    control::ring_daemon_status status;
    status.rings.emplace_back().link = 0;
    auto& node = status.rings[0].peers.emplace_back();
    node.node = 2;
    node.state = "alive";
    auto& path = status.peers.emplace().paths.emplace_back();
    path.node = 2;
    path.network_answers = true;
    path.link = 2;
    EXPECT_FALSE(do_peers_work(conf, status));
    path.link = 1;
    EXPECT_TRUE(do_peers_work(conf, status));
    path.network_answers = false;
    EXPECT_FALSE(do_peers_work(conf, status));
}

TEST(dlm_check, accepts_firewalls_that_pass_sctp_on_the_ring) {
    for (const auto& ruleset : {
             table("input", "drop", R"(iifname "dhb0" meta l4proto sctp accept)"),
             table("input", "drop", R"(iifname { "lo", "dhb*" } accept)"),
             table("input", "accept", "sctp dport 21064 accept\niifname dhb0 drop"),
             table("input", "accept", "ct state invalid drop\nudp dport 5405 drop"),
             table("input", "accept", R"(iif != "lo" ip daddr 127.0.0.0/8 drop)"),
             table("input", "drop", "jump site\n}\nchain site {\nsctp dport 21000-22000 accept"),
             table("input", "accept", "tcp dport 22 jump limited\n}\nchain limited {\nreject"),
             table("forward", "drop", ""),
         }) {
        EXPECT_EQ(said_of(daemon::parse_nft(ruleset)), "") << ruleset;
    }
}

TEST(dlm_check, warns_of_a_protocol_that_changes_at_the_next_start) {
    EXPECT_THAT(said({{tcp, sctp}}),
                HasSubstr("lacks protocol=sctp, but the running DLM uses SCTP"));
    EXPECT_TRUE(check_dlm({{tcp, tcp}, false}).empty());
}

TEST(dlm_check, compares_the_nodes) {
    const auto of = [](control::dlm_protocols one, control::dlm_protocols two) {
        return compare_dlm({{"n1", one}, {"n2", two}});
    };
    EXPECT_EQ(of({sctp, sctp}, {sctp, unknown}).text, "DLM is set to SCTP on all nodes");
    EXPECT_EQ(of({sctp, sctp}, {sctp, tcp}).how_bad, finding::severity::error);
    EXPECT_THAT(of({sctp, unknown}, {sctp, tcp}).text, HasSubstr("but to TCP on n2 (running)"));
    EXPECT_THAT(of({unknown, sctp}, {tcp, unknown}).text, HasSubstr("but to TCP on n2;"));
    EXPECT_THAT(of({sctp, sctp}, {}).text, HasSubstr("diskhb-watch on n2"));
}

}  // namespace
}  // namespace diskhb::cli::dlm_check_test
