// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <netinet/in.h>

#include <random>

#include "plugin/firewall/detour_table.hpp"
#include "plugin/net/icmp_echo.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/sensor/forwarding_watch.hpp"
#include "plugin/sensor/relay_proof.hpp"
#include "plugin/traffic/relay/facts/relay_survey.hpp"
#include "plugin/traffic/relay/relay_message.hpp"
#include "plugin/traffic/relay/relay_scope.hpp"

namespace diskhb::sensor::proof_tests {
namespace {

using enum relay_state;
using testing::HasSubstr;
using testing::Not;

constexpr net::ip_address at(std::uint8_t number) {
    return {net::ip_family::v4, {192, 0, 2, number}};
}
constexpr net::ip_address gateway = at(254);

class relay_proof_test : public testing::Test {
  protected:
    // Returns how often each state was found.
    std::map<relay_state, unsigned> run(unsigned steps) {
        std::map<relay_state, unsigned> found;
        for (; steps > 0; --steps) {
            question_list questions;
            last_ = proof_.step(now_, std::exchange(answers_, {}), questions);
            ++found[last_];
            for (const question& each : questions.take()) {
                ++asked_;
                if (passes_(each)) {
                    answers_.push_back({each.kind, each.interface_index, each.address, each.token});
                }
            }
        }
        return found;
    }

    relay_proof proof_;
    relay_proof::moment now_{1, {at(1), at(100)}, {gateway}};
    std::function<bool(const question&)> passes_ = [](const question&) { return true; };
    std::vector<answer> answers_;
    relay_state last_ = off;
    unsigned asked_ = 0;
};

TEST_F(relay_proof_test, needs_an_answer_for_each_address) {
    passes_ = [](const question& one) { return one.sender != at(100); };
    EXPECT_EQ(run(100)[unanswered], 100U);
    passes_ = [](const question&) { return true; };
    run(3);
    EXPECT_EQ(last_, complete);
}

TEST_F(relay_proof_test, ends_within_a_second) {
    run(50);
    passes_ = [](const question&) { return false; };
    run(8);
    EXPECT_EQ(last_, unanswered);
}

TEST_F(relay_proof_test, lasts_through_a_new_address_and_light_loss) {
    run(50);
    now_.addresses.push_back(at(101));
    std::seed_seq seed{1};
    std::mt19937 random(seed);
    passes_ = [&](const question&) { return random() % 100 >= 3; };
    EXPECT_GT(run(6000)[complete], 5990U);
}

TEST_F(relay_proof_test, finds_a_lasting_overload) {
    now_.addresses = {at(1)};
    run(50);
    passes_ = [&](const question&) { return asked_ % 2 == 0; };
    run(100);
    EXPECT_EQ(run(100)[overloaded], 100U);
}

TEST_F(relay_proof_test, finds_the_witness_that_answers_and_stays_with_it) {
    now_.witnesses = {gateway, at(200), at(201)};
    passes_ = [](const question& one) { return one.address == at(201); };
    run(30);
    EXPECT_EQ(run(600)[complete], 600U);
}

TEST_F(relay_proof_test, needs_a_witness_in_each_version_of_ip) {
    now_.addresses.push_back({net::ip_family::v6, {0xfd}});
    EXPECT_EQ(run(50)[no_witness], 50U);
}

TEST_F(relay_proof_test, asks_at_most_twenty_times_a_second) {
    for (std::uint8_t number = 101; number < 160; ++number) {
        now_.addresses.push_back(at(number));
    }
    run(100);
    EXPECT_EQ(last_, complete);
    EXPECT_LE(asked_, 200U);
}

TEST(relay_probe, is_the_only_ping_of_the_node_that_passes) {
    const auto passes = [](net::echo_mark mark, const net::ip_address& to) {
        const auto echo = net::make_echo_request(true, 1, mark);
        auto bytes = net::make_udp_packet(at(1), to, 0, std::span(echo).subspan(8));
        bytes.at(9) = std::byte{IPPROTO_ICMP};
        std::ranges::copy(echo, bytes.begin() + 20);
        return traffic::relay_filter{{at(2)}, {}}
            .pass(traffic::relay_kind::outbound, bytes)
            .has_value();
    };
    EXPECT_TRUE(passes(net::echo_mark::of_relay, gateway));
    EXPECT_FALSE(passes(net::echo_mark::none, gateway));
    EXPECT_FALSE(passes(net::echo_mark::of_relay, at(2)));
}

TEST(relay_request, may_tell_the_proof) {
    traffic::relay_message request{.port = at(1), .addresses = {at(100)}};
    EXPECT_EQ(traffic::parse_relay_message(traffic::encode(request)), request);
    request.is_proven = false;
    EXPECT_EQ(traffic::parse_relay_message(traffic::encode(request)), request);

    const traffic::relay_message offer{.kind = traffic::relay_kind::offer,
                                       .port = at(1),
                                       .has_node_as_client = true,
                                       .mtu_bytes = 9000};
    EXPECT_EQ(traffic::parse_relay_message(traffic::encode(offer)), offer);
}

TEST(relay_table, leaves_the_frames_of_a_bridge_to_the_packet_socket) {
    const auto chains =
        firewall::detour_table(
            {.taken = {{"br0", {{at(100)}, net::mac_address{2, 0, 0, 0, 0, 10}}}}}, {}, {})
            .chains;
    EXPECT_THAT(chains, Not(HasSubstr("hook prerouting")));
    EXPECT_THAT(chains, HasSubstr("ether daddr 02:00:00:00:00:0a ip daddr 192.0.2.100"));
}

TEST(relay_scope, leaves_out_the_way_to_the_volume) {
    net::attached_network network;
    network.link.name = "eth2";
    network.link.mac = net::mac_address{2};
    EXPECT_EQ(traffic::why_not_covered(network, {}, {"eth1"}), "");
    EXPECT_THAT(traffic::why_not_covered(network, {}, {"eth2"}), HasSubstr("volume"));
}

TEST(relay_scope, leaves_out_a_nic_that_loses_its_routes) {
    net::attached_network network;
    network.link.name = "eth2";
    network.link.mac = net::mac_address{2};
    network.loses_own_addresses = true;
    EXPECT_THAT(traffic::why_not_covered(network, {}, {}), HasSubstr("IgnoreCarrierLoss=yes"));
}

TEST(forwarded_packets, are_summed_for_both_versions_of_ip) {
    EXPECT_EQ(forwarded_packets("Ip: Forwarding DefaultTTL ForwDatagrams InDiscards\nIp: 1 64 7 9\n"
                                "Icmp: InMsgs\nIcmp: 3\n",
                                "Ip6InReceives 5\nIp6OutForwDatagrams   \t20\nIp6OutRequests 1\n"),
              27U);
    EXPECT_EQ(forwarded_packets("", ""), 0U);
}

}  // namespace
}  // namespace diskhb::sensor::proof_tests
