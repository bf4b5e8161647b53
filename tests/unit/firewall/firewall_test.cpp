// SPDX-License-Identifier: BSD-3-Clause
// The files in firewalls/ are rule sets of firewalld 1.3 and ufw 0.36.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/content_of.hpp"
#include "plugin/firewall/peer_obstacles.hpp"
#include "support/source_path.hpp"

namespace diskhb::daemon::firewall_test {
namespace {

using testing::HasSubstr;

std::string obstacles(const std::vector<firewall_table>& tables, const char* network = "eth0") {
    std::string text;
    for (const auto& line : firewall_obstacles(
             tables,
             {network, *net::parse_ip_address("192.0.2.1"), *net::parse_ip_address("192.0.2.2")},
             "dhb0r")) {
        text += line;
    }
    return text;
}

std::string in_chain(const std::string& hook, const std::string& rules,
                     const std::string& sets = "") {
    return obstacles(parse_nft("table inet f {\n" + sets + "\tchain c {\n\t\ttype filter hook " +
                               hook + " priority filter; policy " +
                               (hook == "input" ? "drop" : "accept") + ";\n" + rules +
                               "\n\t}\n}\n"));
}

TEST(source_nat, is_followed_for_the_connections_to_another_node) {
    const auto sources = [](const std::string& rules) {
        return translated_sources(
            parse_iptables("iptables", "*nat\n:POSTROUTING ACCEPT\n-A POSTROUTING " + rules +
                                           " -j SNAT --to-source 10.0.0.9\n"),
            {"eth0", *net::parse_ip_address("192.0.2.1"), *net::parse_ip_address("192.0.2.2")},
            "dhb0r");
    };
    for (const char* const hits : {"-o eth0", "-d 192.0.2.0/24", "-p tcp --dport 5432"}) {
        EXPECT_THAT(sources(hits), testing::ElementsAre("10.0.0.9")) << hits;
    }
    for (const char* const misses : {"-o eth1", "-s 172.17.0.0/16", "-o eth0 -m mark --mark 1",
                                     "-d 192.0.2.2 -j RETURN\n-A POSTROUTING"}) {
        EXPECT_THAT(sources(misses), testing::IsEmpty()) << misses;
    }
}

TEST(proxmox_firewall, gets_its_rules_in_its_own_file) {
    EXPECT_THAT(
        obstacles(parse_iptables(
            "iptables", "*filter\n:INPUT DROP\n:PVEFW-INPUT -\n-A INPUT -i eth0 -j ACCEPT\n")),
        HasSubstr("/etc/pve/firewall/cluster.fw"));
}

std::string in_iptables(const std::string& saved) {
    return obstacles(parse_iptables("iptables", saved));
}

std::string recorded(const std::string& name) {
    return content_of(source_path("tests/unit/firewall/rulesets/" + name));
}

TEST(firewall_test, finds_packets_that_pass_only_on_the_network) {
    for (const char* rules : {
             R"(iifname { "lo", "eth*" } accept)",
             "iifname eth0 accept\niifname dhb* drop",
             "iifname dhb0r udp dport 5404 accept\niifname eth0 accept",
             "iifname dhb0r udp dport 5404 accept\niifname dhb0r drop\naccept",
             "iifname { lo, eth0 } tcp dport 3121 counter packets 7 bytes 9 accept",
             "iifname eth0 ct state established,related accept",
             "iifname eth0 jump {\naccept\n}\ndrop",
             "iifname eth0 accept\ncounter name c log flags all meta pkttype host drop\naccept",
             "tcp flags syn / fin,syn,rst,ack jump a\n}\nchain a {\niifname eth0 accept",
             "iifname eth0 accept\ntcp flags & (fin | syn | rst | ack) == syn drop\naccept",
             "fib daddr . iif type != { local, broadcast } drop\naccept",
             "iifname eth0 ip saddr @unlisted accept",
             "iifname eth0 ip saddr . tcp dport { 192.0.2.2 . 3121 } accept",
             "iifname != eth0 ip saddr 192.0.2.0/24 drop\naccept",
             "iifname eth0 accept\niifname dhb0r ip saddr 10.255.77.0/24 accept",
             "iifname vmap { \"lo\" : accept, \"eth0\" : jump a }\n}\nchain a {\naccept",
             "iifname eth0 goto a\niifname dhb0r goto b\naccept\n}\nchain a {\naccept\n}\nchain b "
             "{",
         }) {
        EXPECT_THAT(in_chain("input", rules),
                    HasSubstr("nft insert rule inet f c iifname dhb0r accept"))
            << rules;
    }
    EXPECT_THAT(in_iptables("*filter\n:INPUT DROP [0:0]\n-A INPUT -i eth+ -p tcp -m tcp --dport "
                            "80:90 -j ACCEPT\n-A INPUT -i dhb0r -p udp -j ACCEPT"),
                HasSubstr("iptables -I INPUT -i dhb0r -j ACCEPT"));
}

TEST(firewall_test, accepts_rules_that_treat_the_ring_as_well) {
    for (const char* rules : {
             R"(iifname { "eth0", "dhb*" } accept)",
             "ip saddr 192.0.2.1-192.0.2.9 accept\niifname eth0 accept",
             "iifname eth0 udp sport 67 udp dport 68 accept\niifname eth0 ct status dnat accept",
             "iifname != eth0 ip saddr @unlisted jump a\naccept\n}\nchain a {\ndrop",
             "iifname eth0 ip saddr 198.51.100.0/24 accept",
             "iifname eth0 tcp dport 21064 accept\niifname dhb0r tcp dport 21000-22000 accept "
             "comment \"no drop\"",
         }) {
        EXPECT_EQ(in_chain("input", rules), "") << rules;
    }
    EXPECT_EQ(in_chain("input", "iifname eth0 accept", "flags dormant\n"), "");
    EXPECT_EQ(in_chain("forward", "iifname eth0 accept\ndrop"), "");
}

TEST(firewall_test, reads_named_sets) {
    const auto with = [](const std::string& more) {
        return in_chain(
            "input", "iifname @lan accept",
            "set lan {\ntype ifname\nelements = { \"eth0\",\n\t\t\"" + more + "\" }\n}\n");
    };
    EXPECT_NE(with("eth1"), "");
    EXPECT_EQ(with("dhb0r"), "");
}

TEST(firewall_test, finds_reverse_path_filters_and_conntrack_zones) {
    const std::string strict = "fib saddr . mark . iif oif missing drop";
    EXPECT_THAT(in_chain("prerouting", "iifname dhb0r udp dport 5404 accept\n" + strict),
                HasSubstr("reverse path"));
    EXPECT_THAT(
        in_iptables("*raw\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -m rpfilter --invert -j DROP"),
        HasSubstr("reverse path"));
    EXPECT_EQ(in_chain("prerouting", "meta nfproto ipv6 " + strict), "");
    EXPECT_EQ(in_chain("prerouting", "iifname dhb0r accept\n" + strict), "");
    EXPECT_EQ(in_chain("prerouting", "fib saddr oif missing drop"), "");
    EXPECT_THAT(in_chain("prerouting", "iifname eth0 ct zone set 1"),
                HasSubstr("connection tracking"));
}

TEST(firewall_test, judges_outgoing_packets) {
    for (const char* rules :
         {"oifname eth0 accept\njump a\n}\nchain a {\nreject", "oifname dhb0r reject"}) {
        EXPECT_THAT(in_chain("output", rules), HasSubstr("oifname dhb0r accept")) << rules;
    }
    for (const char* rules : {"oifname { eth0, dhb0r } accept\nreject",
                              "oifname eth0 accept\n}\nchain unused {\nreject"}) {
        EXPECT_EQ(in_chain("output", rules), "") << rules;
    }
    EXPECT_THAT(
        in_iptables("*filter\n:OUTPUT DROP [0:0]\n-A OUTPUT -j site\n-A site -o eth0 -j ACCEPT"),
        HasSubstr("iptables -I OUTPUT -o dhb0r -j ACCEPT"));
}

// eth0 is in the zone "internal", and dhb0r in the default zone.
TEST(firewall_test, follows_the_zones_of_firewalld) {
    const auto tables = parse_nft(recorded("firewalld.nft"));
    EXPECT_THAT(obstacles(tables), HasSubstr("--change-interface=dhb0r"));
    EXPECT_EQ(obstacles(tables, "eth1"), "");
}

// Both allow eth0. ufw.nft allows one port on dhb0r; ufw.iptables allows dhb0r and dhb0.
TEST(firewall_test, follows_the_chains_of_ufw) {
    const auto closed = parse_nft(recorded("ufw.nft"));
    const auto open = parse_iptables("iptables", recorded("ufw.iptables"));
    EXPECT_THAT(obstacles(closed), HasSubstr(ufw_copy_command("eth0", "dhb0r")));
    EXPECT_EQ(obstacles({closed.at(0).with_ufw_copies("eth0", "dhb0r")}), "");
    EXPECT_EQ(obstacles(open), "");
    const firewall_packet dlm{.interface = "dhb0", .protocol = "sctp", .port = 21064};
    EXPECT_TRUE(closed.at(0).follow(dlm).is_dropped());
    EXPECT_FALSE(open.at(0).follow(dlm).is_dropped());
    EXPECT_THAT(
        closed.at(0).accept_command("INPUT", dlm, "sctp"),
        HasSubstr("run iptables -A ufw-before-input -i dhb0 -p sctp --dport 21064 -j ACCEPT"));
    const auto openings = [&](const char* nic) {
        return ufw_openings(open, {nic, *net::parse_ip_address("192.0.2.1"), {}}, "dhb0r").size();
    };
    EXPECT_EQ(openings("eth0"), 0U);
    EXPECT_EQ(openings("eth1"), 1U);
}

}  // namespace
}  // namespace diskhb::daemon::firewall_test
