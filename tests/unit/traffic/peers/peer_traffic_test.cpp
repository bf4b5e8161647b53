// SPDX-License-Identifier: BSD-3-Clause
// Which traffic `peers` covers: the configuration, the kernel's rules, and the filter.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>

#include "plugin/diskhbd/node_list.hpp"
#include "plugin/net/floating.hpp"
#include "plugin/traffic/peer_table.hpp"
#include "plugin/traffic/peers/floating_claims.hpp"
#include "plugin/traffic/peers/peer_routes.hpp"
#include "support/config_error.hpp"

namespace diskhb::ringd::peer_traffic_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// `lookups` receives each name that is resolved.
daemon_config parse(const std::string& keys, const std::string& totem = "",
                    std::vector<std::string>* lookups = nullptr) {
    std::string conf = "totem {\ncluster_name: tide\n" + totem + "}\nnodelist {\n";
    for (const std::string id : {"1", "2", "3"}) {
        conf += "node {\nname: n" + id + "\nnodeid: " + id + "\nring0_addr: 192.0.2." + id +
                "\nring1_addr: 10.9.1." + id + "\nring2_addr: fd00::" + id + "\n}\n";
    }
    const daemon::host_questions host = {
        [&](const std::string& path) { return corosync::parse_corosync_conf(conf + "}\n", path); },
        [] { return corosync::host_identity{"n1", {}}; },
        [&](const std::string& text, net::ip_preference) {
            if (lookups != nullptr) {
                lookups->push_back(text);
            }
            return net::parse_ip_address(text);
        }};
    return parse_config("[[ring]]\nlink = 1\nvolume = '/dev/x'\n" + keys, "d.toml", host);
}

std::string error_of(const std::string& keys) {
    return test::config_error_of([&] { parse("peers = true\n" + keys); });
}

std::vector<std::string> pairs(const daemon_config& config) {
    std::vector<std::string> all;
    for (const auto& path : config.peers.paths) {
        all.push_back(net::to_string(path.source) + ">" + net::to_string(path.address));
    }
    return all;
}

TEST(peer_config_test, covers_all_links_but_the_rings_and_the_listed_addresses) {
    EXPECT_THAT(pairs(parse("[paths]\navoid_faulty_network = false")), IsEmpty());
    EXPECT_EQ(pairs(parse("peers = true\npeer_addresses = { 1 = ['fd00::1'], 2 = ['fd00::2'] }")),
              pairs(parse("peers = true")));
    EXPECT_THAT(pairs(parse("peers = true\npeer_addresses = { 1 = ['10.8.0.1'], 3 = ['10.8.0.3'], "
                            "9 = ['10.8.0.9'] }\n[[ring]]\ninterface = 'dhb1'\nlink = 2\n"
                            "volume = '/dev/y'")),
                ElementsAre("192.0.2.1>192.0.2.2", "192.0.2.1>192.0.2.3", "10.8.0.1>10.8.0.3"));
}

TEST(peer_config_test, refuses_what_would_lead_packets_astray) {
    EXPECT_THAT(error_of("peer_addresses.2 = ['10.9.1.2']"), HasSubstr("an address of a ring"));
    EXPECT_THAT(error_of("peer_addresses.2 = ['fe80::2']"), HasSubstr("link-local"));
    EXPECT_THAT(error_of("peer_addresses.n2 = ['10.8.0.2']"), HasSubstr("must be a node id"));
    EXPECT_THAT(error_of("peer_addresses = ['10.8.0.2']"), HasSubstr("must be a table"));
    EXPECT_THAT(error_of("peer_addresses = { 1 = ['10.8.0.1'], 2 = ['fd08::2'] }"),
                HasSubstr("in the same order"));
    EXPECT_THAT(error_of("peer_port = 5412"), HasSubstr("Corosync uses or may use"));
    EXPECT_THAT(error_of("[[ring]]\ninterface = 'dhb1'\nlink = 2\nvolume = '/dev/y'\npeers = true"),
                HasSubstr("only one ring"));
}

TEST(peer_config_test, knows_the_longest_delay_of_knet_on_any_link) {
    const auto delay_with = [](const std::string& keys) {
        return parse("peers = true", "interface {\n" + keys + "\n}\n").peers.knet_delay.count();
    };
    EXPECT_EQ(delay_with("linknumber: 1\nknet_ping_interval: 500\nknet_ping_timeout: 30000"),
              30'000);
    EXPECT_EQ(
        delay_with(
            "linknumber: 0\nknet_ping_interval: 900\nknet_ping_timeout: 2000\nknet_pong_count: 19"),
        18'000);
}

TEST(peer_config_test, resolves_each_name_once) {
    std::vector<std::string> lookups;
    parse("peers = true", "", &lookups);
    EXPECT_EQ(lookups.size(), 9U);
}

TEST(peer_config_test, a_reload_applies_addresses_but_does_not_turn_it_on) {
    const auto listed =
        parse("peers = true\npeer_addresses = { 1 = ['10.8.0.1'], 2 = ['10.8.0.2'] }");
    const auto change = take_nodes(parse("peers = true"), listed);
    EXPECT_EQ(pairs(change.config), pairs(listed));
    EXPECT_EQ(change.needs_restart, "");
    EXPECT_THAT(take_nodes(parse(""), listed).needs_restart, HasSubstr("peers"));
}

TEST(peer_config_test, a_reload_keeps_the_address_of_a_name_that_no_longer_resolves) {
    const auto running = parse("peers = true");
    auto fresh = running;
    fresh.peers.paths.erase(fresh.peers.paths.begin());
    const auto change = take_nodes(running, fresh);
    EXPECT_EQ(pairs(change.config), pairs(running));
    EXPECT_EQ(change.needs_restart, "");
    fresh.nodes[1].ring_address[0] = "elsewhere";
    EXPECT_EQ(pairs(take_nodes(running, fresh).config), pairs(fresh));
}

TEST(peer_rules_test, exempt_the_ports_of_knet_before_anything_looks_into_the_table) {
    const auto peers =
        parse("peers = true", "interface {\nlinknumber: 0\nmcastport: 6000\n}\n").peers;
    std::map<net::ip_family, std::set<std::uint16_t>> exempt;
    std::set<net::ip_family> served;
    for (const auto& rule : rules_for(peers.paths, peers.network_ports)) {
        if (rule.what == net::routing_rule::action::look_up) {
            EXPECT_THAT(exempt[rule.family], testing::IsSupersetOf({5404, 5405, 5412, 6000}));
            EXPECT_GT(rule.priority, net::peer_priority_first);
            EXPECT_NE(rule.protocol, 0) << "the reverse path of ARP would lead into the ring";
            EXPECT_TRUE(rule.protocol == IPPROTO_ICMP || rule.destination_ports.first != 0 ||
                        rule.source_ports.first != 0)
                << "the reverse path that nftables finds would lead into the ring";
            served.insert(rule.family);
        } else if (rule.priority == net::peer_priority_first) {
            exempt[rule.family].insert(rule.destination_ports.first);
        }
    }
    EXPECT_EQ(served.size(), 2U);
}

using packet_bytes = std::vector<std::uint8_t>;

packet_bytes packet(const char* from, const char* to, std::uint8_t protocol, packet_bytes payload) {
    const auto source = *net::parse_ip_address(from);
    const auto size = static_cast<std::uint8_t>(payload.size());
    auto bytes =
        source.family == net::ip_family::v4
            ? packet_bytes{0x45, 0, 0, std::uint8_t(20 + size), 0, 0, 0, 0, 64, protocol, 0, 0}
            : packet_bytes{0x60, 0, 0, 0, 0, size, protocol, 64};
    for (const auto& address : {source, *net::parse_ip_address(to)}) {
        std::copy_n(address.bytes.begin(), address.size_bytes(), std::back_inserter(bytes));
    }
    std::ranges::copy(payload, std::back_inserter(bytes));
    return bytes;
}

packet_bytes udp(std::uint16_t port) {
    return {0x30, 0x39, std::uint8_t(port >> 8), std::uint8_t(port), 0, 8, 0, 0};
}

class peer_table_test : public testing::Test {
  protected:
    void SetUp() override {
        const auto peers = parse("peers = true").peers;
        table_.set(peers.paths, peers.network_ports);
    }
    std::uint32_t goes_to(const packet_bytes& bytes) const {
        const auto decision = table_.decide_outbound(std::as_bytes(std::span(bytes)));
        return decision && decision->fault == route_fault::none ? decision->node_id : 0;
    }
    bool is_accepted(std::uint32_t from, const packet_bytes& bytes) const {
        const auto decision = table_.decide_inbound(from, std::as_bytes(std::span(bytes)));
        return decision && decision->fault == route_fault::none;
    }
    peer_table table_;
};

TEST_F(peer_table_test, sends_from_an_own_address_to_the_node_of_the_destination) {
    EXPECT_EQ(goes_to(packet("192.0.2.1", "192.0.2.3", IPPROTO_TCP, udp(5405))), 3U);
    EXPECT_EQ(goes_to(packet("fd00::1", "fd00::2", IPPROTO_UDP, udp(53))), 2U);
    EXPECT_EQ(goes_to(packet("192.0.2.99", "192.0.2.3", IPPROTO_TCP, {})), 0U);
    EXPECT_EQ(goes_to(packet("192.0.2.1", "192.0.2.255", IPPROTO_UDP, udp(53))), 0U);
}

TEST_F(peer_table_test, accepts_from_a_node_only_its_own_addresses) {
    EXPECT_TRUE(is_accepted(2, packet("192.0.2.2", "192.0.2.1", IPPROTO_TCP, {})));
    EXPECT_FALSE(is_accepted(3, packet("192.0.2.2", "192.0.2.1", IPPROTO_TCP, {})));
    EXPECT_FALSE(is_accepted(2, packet("192.0.2.2", "192.0.2.3", IPPROTO_TCP, {})));
}

TEST_F(peer_table_test, never_passes_packets_of_knet) {
    EXPECT_EQ(goes_to(packet("192.0.2.1", "192.0.2.2", IPPROTO_UDP, udp(5405))), 0U);
    EXPECT_FALSE(is_accepted(2, packet("192.0.2.2", "192.0.2.1", IPPROTO_UDP, udp(5405))));
    EXPECT_FALSE(is_accepted(2, packet("192.0.2.2", "192.0.2.1", IPPROTO_UDP, {1, 2, 3})));
    packet_bytes fragment{IPPROTO_UDP, 0, 0, 1, 0, 0, 0, 7};
    std::ranges::copy(udp(5407), std::back_inserter(fragment));
    EXPECT_EQ(goes_to(packet("fd00::1", "fd00::2", IPPROTO_FRAGMENT, fragment)), 0U);
    fragment[2] = 1;  // a later fragment, whose data only looks like a header
    EXPECT_EQ(goes_to(packet("fd00::1", "fd00::2", IPPROTO_FRAGMENT, fragment)), 2U);
}

TEST_F(peer_table_test, passes_no_protocol_that_could_hide_knet) {
    for (const int protocol : {IPPROTO_ESP, IPPROTO_GRE, IPPROTO_SCTP, IPPROTO_IPIP}) {
        EXPECT_EQ(goes_to(packet("192.0.2.1", "192.0.2.2", std::uint8_t(protocol), udp(1))), 0U);
    }
}

net::ip_address ip(const std::string& text) { return *net::parse_ip_address(text); }

class floating_test : public peer_table_test {
  protected:
    // The node says so over the ring, at its address 192.0.2.x.
    void claim(std::uint32_t node_id, const std::vector<net::ip_address>& addresses) {
        std::vector<std::byte> message;
        traffic::append_claim(addresses, message);
        claims_.take(*std::ranges::find(config_.peers.paths, node_id, &peer_path::node_id),
                     *traffic::parse_claim(message, net::ip_family::v4), now_);
        auto floating = claims_.granted(config_.peers.paths, config_.cluster_addresses, now_);
        floating[ip("192.0.2.1")] = {ip("192.0.2.91")};
        table_.set(config_.peers.paths, config_.peers.network_ports, floating);
    }
    bool may_send_as(std::uint32_t node_id, const char* source) const {
        return is_accepted(node_id, packet(source, "192.0.2.1", IPPROTO_TCP, {}));
    }
    const daemon_config config_ = parse("peers = true");
    traffic::floating_claims claims_;
    std::chrono::nanoseconds now_{0};
};

TEST_F(floating_test, carries_the_addresses_of_both_nodes_but_not_for_knet) {
    claim(2, {ip("192.0.2.92")});
    EXPECT_EQ(goes_to(packet("192.0.2.91", "192.0.2.92", IPPROTO_TCP, {})), 2U);
    EXPECT_TRUE(is_accepted(2, packet("192.0.2.92", "192.0.2.91", IPPROTO_TCP, {})));
    EXPECT_FALSE(may_send_as(3, "192.0.2.92"));
    EXPECT_FALSE(is_accepted(2, packet("192.0.2.92", "192.0.2.1", IPPROTO_UDP, udp(5405))));
}

TEST_F(floating_test, grants_no_node_the_address_of_another) {
    for (const char* const address : {"192.0.2.3", "192.0.2.1", "10.9.1.3", "127.0.0.1"}) {
        claim(2, {ip(address)});
        EXPECT_FALSE(may_send_as(2, address)) << address;
        EXPECT_THAT(claims_.granted(config_.peers.paths, config_.cluster_addresses, now_)
                        .at(ip("192.0.2.2")),
                    IsEmpty())
            << address;
    }
}

TEST_F(floating_test, follows_an_address_that_moves_or_whose_node_falls_silent) {
    claim(2, {ip("192.0.2.92")});
    claim(3, {ip("192.0.2.92")});
    EXPECT_TRUE(may_send_as(3, "192.0.2.92"));
    EXPECT_FALSE(may_send_as(2, "192.0.2.92"));
    now_ += traffic::floating_claims::lifetime;
    EXPECT_THAT(claims_.granted(config_.peers.paths, {}, now_), IsEmpty());
}

TEST_F(floating_test, takes_only_a_complete_list_and_no_more_than_the_limit) {
    std::vector<std::byte> message;
    traffic::append_claim(std::vector(net::floating_most + 1, ip("fd00::9")), message);
    EXPECT_EQ(traffic::parse_claim(message, net::ip_family::v6),
              std::vector(net::floating_most, ip("fd00::9")));
    for (std::size_t size = 0; size < message.size(); ++size) {
        EXPECT_FALSE(traffic::parse_claim(std::span(message).first(size), net::ip_family::v6))
            << size;
    }
}

TEST_F(floating_test, finds_only_addresses_on_the_same_interface) {
    std::vector<net::interface_address> present{{3, "docker0", ip("172.17.0.1")}};
    for (const char* const address : {"fd00::9", "fd00::1", "fe80::1", "192.0.2.1", "10.0.0.9"}) {
        present.push_back({2, "eth0", ip(address)});
    }
    EXPECT_THAT(net::floating_beside(ip("fd00::1"), 2, present), ElementsAre(ip("fd00::9")));
    EXPECT_THAT(net::floating_beside(ip("192.0.2.1"), 2, present), ElementsAre(ip("10.0.0.9")));
}

}  // namespace
}  // namespace diskhb::ringd::peer_traffic_test
