// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <netinet/in.h>

#include <random>

#include "plugin/net/offload.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/sensor/inquiry.hpp"
#include "plugin/traffic/relay/next_hops.hpp"
#include "plugin/traffic/relay/relay_broker.hpp"

namespace diskhb::traffic::of_relay_test {

using namespace std::chrono_literals;
using net::neighbour_message;
using testing::Each;
using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;

constexpr net::station host(std::uint8_t number) {
    return {{net::ip_family::v4, {192, 0, 2, number}}, {2, 0, 0, 0, 0, number}};
}
constexpr net::station cut = host(1);
constexpr net::station here = host(2);
constexpr net::station third = host(3);
constexpr net::station client = host(200);
constexpr net::ip_address floating = host(100).address;

class relay_claims : public testing::Test {
  protected:
    relay_claims() {
        port_.senders.take({{0, "", host(101).address, 24}, {0, "", here.address, 24}},
                           port_.filter.nodes);
    }

    // The cut node asks in each step, unless `wanted` is unset.
    std::vector<neighbour_message> run(
        std::chrono::nanoseconds time,
        const std::optional<std::vector<net::ip_address>>& wanted = std::vector{floating}) {
        for (const auto end = now_ + time; now_ < end; now_ += 100ms) {
            if (wanted) {
                claims_.take(1, {.port = cut.address, .mac = cut.mac, .addresses = *wanted}, now_);
            }
            claims_.step(now_);
        }
        return budget_.take_messages();
    }
    bool answers(const net::station& asker = client) {
        claims_.hear({asker, floating}, now_);
        return !budget_.take_messages().empty();
    }
    address_claims::way way(const net::station& from = client) {
        return claims_.way_to(floating, from.mac, now_);
    }

    port_surroundings port_{here.mac,
                            {here.address},
                            {here.address},
                            {third.mac},
                            {{cut.address, here.address, third.address}, {}}};
    speech_budget budget_;
    address_claims claims_{port_, budget_};
    std::chrono::nanoseconds now_ = 1h;
};

TEST_F(relay_claims, ask_before_they_announce_a_floating_address) {
    EXPECT_THAT(run(100ms), ElementsAre(neighbour_message{here, floating}));
    EXPECT_FALSE(answers());
    EXPECT_THAT(run(100ms), ElementsAre(neighbour_message{{floating, here.mac}}));
    EXPECT_TRUE(answers());
    EXPECT_EQ(way().node_id, 1U);
}

TEST_F(relay_claims, answer_no_probe_for_duplicates) {
    run(1s);
    EXPECT_FALSE(answers({{net::ip_family::v4}, client.mac}));
}

TEST_F(relay_claims, answer_others_beside_a_host_that_keeps_asking) {
    run(5s);
    for (int question = 0; question < 50; ++question) {
        EXPECT_EQ(answers(), question == 0);
    }
    EXPECT_TRUE(answers(host(254)));
}

TEST_F(relay_claims, answer_a_crowd_by_announcements) {
    run(5s);
    for (std::uint8_t number = 120; number < 160; ++number) {
        claims_.hear({host(number), floating}, now_);
    }
    const neighbour_message to_all{{floating, here.mac}};
    EXPECT_THAT(run(900ms),
                ElementsAre(neighbour_message{to_all.speaker, {}, host(120)}, to_all, to_all));
    run(1s);
    claims_.hear({host(159), floating}, now_);
    EXPECT_THAT(run(1s), ElementsAre(neighbour_message{to_all.speaker, {}, host(159)}))
        << "it may ignore announcements";
}

TEST_F(relay_claims, serve_no_other_node) {
    run(1s);
    EXPECT_FALSE(answers(third));
    EXPECT_EQ(way(third).node_id, 0U);
    EXPECT_FALSE(claims_.may_send(3, floating, now_));
    EXPECT_FALSE(claims_.may_send(1, client.address, now_));
    EXPECT_TRUE(claims_.may_send(1, floating, now_));
}

TEST_F(relay_claims, yield_to_a_new_holder_until_it_is_gone) {
    run(200ms);
    for (int round = 0; round < 5; ++round) {
        claims_.hear({{floating, third.mac}}, now_);
        EXPECT_THAT(run(3s), Each(Field(&neighbour_message::speaker, here)));
        EXPECT_FALSE(answers());
        EXPECT_FALSE(claims_.may_send(1, floating, now_));
        EXPECT_EQ(way().stray_to, third.mac);
    }
    run(3s);
    EXPECT_TRUE(answers());
}

TEST_F(relay_claims, end_with_the_address_and_pass_strays_for_a_while) {
    run(200ms);
    EXPECT_THAT(run(100ms, std::vector<net::ip_address>()), IsEmpty());
    EXPECT_FALSE(answers());
    EXPECT_THAT(run(1min, std::nullopt), IsEmpty());
    EXPECT_EQ(way().stray_to, cut.mac);
    run(address_claims::linger + 1s, std::nullopt);
    EXPECT_TRUE(claims_.is_idle());
}

TEST_F(relay_claims, expire_and_hand_the_address_back) {
    run(5s);
    now_ += 800ms;
    EXPECT_FALSE(answers()) << "also if the main loop hangs";
    EXPECT_THAT(run(100ms, std::nullopt), ElementsAre(neighbour_message{{floating, cut.mac}}));
}

TEST_F(relay_claims, go_on_without_a_question_after_a_short_stall) {
    run(5s);
    run(900ms, std::nullopt);
    EXPECT_THAT(run(100ms), ElementsAre(neighbour_message{{floating, here.mac}}));
    run(5s);
    run(3s, std::nullopt);
    EXPECT_THAT(run(100ms), ElementsAre(neighbour_message{here, floating})) << "it may have moved";
}

TEST_F(relay_claims, say_nothing_after_a_freeze) {
    run(200ms);
    now_ += 5s;
    EXPECT_THAT(run(5s, std::nullopt), IsEmpty());
}

TEST_F(relay_claims, leave_an_address_of_this_host_alone) {
    run(200ms);
    port_.reserved.insert(floating);
    EXPECT_THAT(run(3s), IsEmpty());
    EXPECT_THAT(claims_.taken(), IsEmpty());
}

TEST_F(relay_claims, keep_the_budget_and_announce_all_in_a_flood_of_questions) {
    std::vector<net::ip_address> many;
    for (std::uint8_t number = 100; number < 120; ++number) {
        many.push_back(host(number).address);
    }
    std::set<net::ip_address> announced;
    for (int second = 0; second < 30; ++second) {
        std::size_t count = 0;
        for (int step = 0; step < 10; ++step) {
            for (int question = 0; question < 20; ++question) {
                claims_.hear({client, floating}, now_);
            }
            for (const auto& each : run(100ms, many)) {
                ++count;
                announced.insert(each.speaker.address);
            }
        }
        EXPECT_LE(count, 4U);
    }
    EXPECT_THAT(announced, testing::IsSupersetOf(many));
}

TEST_F(relay_claims, keep_a_packet_until_its_next_hop_answers) {
    next_hops hops(port_, budget_);
    const std::vector packet(20, std::byte{0x45});
    EXPECT_FALSE(hops.find(client.address, packet, now_));
    EXPECT_THAT(budget_.take_messages(), ElementsAre(neighbour_message{here, client.address}));
    EXPECT_THAT(hops.hear(client, now_), ElementsAre(packet));
    hops.guess({client.address, third.mac}, now_);
    EXPECT_EQ(hops.find(client.address, packet, now_), client.mac);
}

std::uint32_t choice(sensor::port_verdict verdict, relay_offer offer,
                     std::chrono::nanoseconds age = {}) {
    relay_policy policy;
    policy.take_offer(2, offer, 1s);
    policy.step(verdict, {2}, 1s + age);
    return policy.neighbour();
}

TEST(relay_choice, needs_a_lost_port_and_a_neighbour_that_is_better_off) {
    EXPECT_EQ(choice(sensor::port_verdict::no_carrier, relay_offer::carrier), 2U);
    EXPECT_EQ(choice(sensor::port_verdict::silent, relay_offer::gateway), 2U);
    EXPECT_EQ(choice(sensor::port_verdict::silent, relay_offer::carrier), 0U);
    EXPECT_EQ(choice(sensor::port_verdict::unknown, relay_offer::gateway), 0U);
    EXPECT_EQ(choice(sensor::port_verdict::silent, relay_offer::gateway, 800ms), 0U);
}

TEST(relay_choice, tells_the_former_neighbour_and_announces_when_the_port_works) {
    relay_policy policy;
    EXPECT_TRUE(policy.step(sensor::port_verdict::works, {2}, 0s).announces) << "after a crash";
    EXPECT_FALSE(policy.step(sensor::port_verdict::works, {2}, 0s).announces);
    policy.take_offer(2, relay_offer::gateway, 0s);
    policy.step(sensor::port_verdict::silent, {2}, 0s);
    EXPECT_THAT(policy.step(sensor::port_verdict::silent, {}, 0s).to_ask, ElementsAre(2U));
    EXPECT_EQ(policy.neighbour(), 0U);
    EXPECT_FALSE(policy.step(sensor::port_verdict::unknown, {}, 100ms).announces)
        << "an answer may come";
    EXPECT_TRUE(policy.step(sensor::port_verdict::unknown, {}, 1s).announces);
    EXPECT_FALSE(policy.step(sensor::port_verdict::unknown, {}, 1s).announces);
    EXPECT_TRUE(policy.step(sensor::port_verdict::works, {}, 2s).announces);
}

// Steps of 100 ms until the port counts as silent; 0: not within an hour.
unsigned steps_until_silent(double nodes_loss, double gateway_loss, bool is_drill = false,
                            bool is_busy = false) {
    std::seed_seq seed{1};
    std::mt19937 random(seed);
    const auto passes = [&](double loss) {
        return std::bernoulli_distribution((1 - loss) * (1 - loss))(random);
    };
    sensor::port_signs signs{.is_busy = is_busy, .is_drill = is_drill};
    const net::ip_address gateway = client.address;
    sensor::inquiry outside(sensor::inquiry::role::gateways);
    outside.take({gateway}, {}, false);
    sensor::question_list questions;
    std::vector<sensor::answer> answers;
    for (unsigned step = 1, missed = 0; step < 36000; ++step) {
        missed = passes(nodes_loss) ? 1 : missed + 1;
        signs.nodes_missed = missed;
        questions.begin_step();
        outside.step({1, true, missed >= sensor::port_signs::doubt_after},
                     std::exchange(answers, {}), questions);
        for (const sensor::question& each : questions.take()) {
            if (passes(gateway_loss)) {
                answers.push_back({each.kind, 1, gateway});
            }
        }
        signs.state = outside.state();
        if (is_lost(signs.verdict())) {
            return step;
        }
    }
    return 0;
}

TEST(relay_choice, takes_only_total_silence_for_a_lost_port) {
    EXPECT_EQ(steps_until_silent(1, 1), 9U);
    EXPECT_EQ(steps_until_silent(0.1, 0.1), 0U);
    EXPECT_EQ(steps_until_silent(1, 0), 0U);
    EXPECT_EQ(steps_until_silent(0, 1), 0U);
    EXPECT_EQ(steps_until_silent(1, 1, true), 0U);
    EXPECT_EQ(steps_until_silent(1, 1, false, true), 30U) << "it may only be full";
}

TEST(relay_packets, are_never_those_of_the_cluster_or_its_storage) {
    const relay_filter filter{{cut.address, third.address}, {3260}};
    const auto passes = [&](relay_kind way, const net::station& from, const net::station& to,
                            std::uint16_t port) {
        return filter.pass(way, net::make_udp_packet(from.address, to.address, port, {}))
            .has_value();
    };
    EXPECT_TRUE(passes(relay_kind::outbound, cut, client, 53));
    EXPECT_TRUE(passes(relay_kind::inbound, client, cut, 3260)) << "the cluster's own service";
    EXPECT_FALSE(passes(relay_kind::outbound, cut, client, 3260));
    EXPECT_FALSE(passes(relay_kind::outbound, cut, third, 5405));
    EXPECT_FALSE(passes(relay_kind::inbound, third, cut, 5405));
}

TEST(relay_packets, are_the_pings_of_clients_but_not_those_of_the_node) {
    const auto passes = [](relay_kind way, const net::ip_address& address, std::uint8_t type) {
        const bool is_v4 = address.family == net::ip_family::v4;
        auto bytes = net::make_udp_packet(address, address, 0, {});
        bytes.at(is_v4 ? 9 : 6) = is_v4 ? std::byte{IPPROTO_ICMP} : std::byte{IPPROTO_ICMPV6};
        bytes.at(is_v4 ? 20 : 40) = std::byte{type};
        return relay_filter().pass(way, bytes).has_value();
    };
    const net::ip_address in_v6{net::ip_family::v6, {0xfd}};
    EXPECT_FALSE(passes(relay_kind::outbound, client.address, 8));
    EXPECT_FALSE(passes(relay_kind::outbound, in_v6, 128));
    EXPECT_TRUE(passes(relay_kind::inbound, client.address, 8));
    EXPECT_TRUE(passes(relay_kind::inbound, in_v6, 128));
    EXPECT_TRUE(passes(relay_kind::outbound, client.address, 0));
    EXPECT_TRUE(passes(relay_kind::outbound, in_v6, 129));
}

TEST(relay_packets, are_split_as_their_sender_made_them) {
    const net::ip_address address{net::ip_family::v6, {0xfd}};
    const auto datagram = [&](std::size_t bytes) {
        return net::make_udp_packet(address, address, 443, std::vector(bytes, std::byte{7}));
    };
    std::vector<std::byte> buffer(4000);
    next_hops::packet_list parts;
    net::undo_offloads({.merge_type = 5, .segment_bytes = 1200}, datagram(2501), buffer,
                       [&](std::size_t size) { parts.emplace_back(buffer.data(), &buffer[size]); });
    EXPECT_THAT(parts, ElementsAre(datagram(1200), datagram(1200), datagram(101)));
}

// One of the three nodes, with one port.
struct brokering_node {
    brokering_node(std::uint8_t number, bool has_carrier) {
        config.node_id = number;
        own->tables = std::make_shared<net::host_network>();
        own->of_nodes = {cut.address, here.address, third.address};
        port.link = {1, true, has_carrier, 1500, 0, "", "eth0", 0, 0, host(number).mac};
        port.cluster_link = 0;
        port.has_carrier = has_carrier;
        port.view.state =
            has_carrier ? notes::network_state::answers : notes::network_state::no_carrier;
        port.addresses = {host(number).address};
        port.fixed = {host(number).address};
        port.routes.emplace_back().destination = {host(0).address, 24};
        for (std::uint8_t other = 1; other <= 3; ++other) {
            if (other != number) {
                config.peers.paths.push_back(
                    {other, "", host(number).address, host(other).address, 0});
                partners.insert(other);
            }
        }
    }
    void look() { broker.take_snapshot({.own = own}, {}, lent); }

    ringd::daemon_config config;
    std::shared_ptr<sensor::own_states> own = std::make_shared<sensor::own_states>();
    sensor::network_facts& port = own->networks.emplace_back();
    relay_broker broker{config};
    std::set<std::uint32_t> partners;
    std::set<std::string> lent;
};

// Node 1 has lost its carrier, and only node 2 answers it.
class relay_brokers : public testing::Test {
  protected:
    relay_brokers() { cut_.port.addresses.push_back(floating); }

    void run(int steps) {
        for (; steps > 0; --steps, now_ += 100ms) {
            cut_.look();
            here_.look();
            around_ = here_.broker.surroundings_of(here_.port);
            for (const auto& todo : cut_.broker.step(cut_.partners, now_)) {
                last_ = todo;
                for (const auto& [to, request] : todo.requests) {
                    if (to == 2) {
                        deliver(request);
                    }
                }
            }
        }
    }
    void deliver(const relay_message& request) {
        if (here_.broker.admit(1, request, here_.partners) == nullptr) {
            return;
        }
        const auto offer = here_.broker.take_request(1, here_.port, request, claims_, now_);
        if (cut_.broker.admit(2, offer, cut_.partners) != nullptr) {
            at_offer_ = cut_.broker.take_offer(2, cut_.port, offer, cut_.partners, now_);
        }
    }
    std::vector<net::ip_address> served() { return claims_.claimed(now_)[1]; }

    brokering_node cut_{1, false};
    brokering_node here_{2, true};
    port_surroundings around_;
    speech_budget budget_;
    address_claims claims_{around_, budget_};
    relay_broker::port_actions last_;
    std::optional<relay_broker::port_actions> at_offer_;
    relay_broker::time now_{0};
};

TEST_F(relay_brokers, begin_with_the_first_offer_and_announce_after_the_repair) {
    run(1);
    EXPECT_EQ(at_offer_.value_or(last_).way, 2U);
    run(1);
    EXPECT_EQ(last_.way, 2U);
    EXPECT_THAT(served(), ElementsAre(cut.address, floating));
    EXPECT_EQ(cut_.broker.covered().at("eth0").confirmed, served());
    EXPECT_THAT(cut_.broker.relayed(),
                ElementsAre(testing::Pair(1, sensor::relay_state::complete)));
    cut_.port.view.state = notes::network_state::answers;
    run(1);
    EXPECT_TRUE(last_.announces);
    EXPECT_EQ(last_.way, std::nullopt);
    EXPECT_THAT(served(), IsEmpty());
    EXPECT_THAT(cut_.broker.relayed(), IsEmpty());
}

TEST_F(relay_brokers, serve_only_partners) {
    here_.partners.erase(1);
    run(5);
    EXPECT_THAT(served(), IsEmpty());
    EXPECT_THAT(cut_.broker.relayed(), IsEmpty());
}

TEST_F(relay_brokers, drop_the_way_at_once_when_the_neighbour_is_no_partner) {
    run(2);
    cut_.partners.erase(2);
    run(1);
    EXPECT_EQ(last_.way, 0U);
    EXPECT_THAT(served(), IsEmpty());
}

TEST_F(relay_brokers, stay_off_above_a_filter) {
    cut_.look();
    EXPECT_THAT(cut_.broker.take_snapshot({.own = cut_.own}, {}, {}), ElementsAre(&cut_.port));
    cut_.broker.take_obstacle(cut_.port, "a filter");
    run(5);
    EXPECT_THAT(last_.requests, IsEmpty());
}

TEST_F(relay_brokers, take_no_address_of_a_third_node_and_no_tentative_one) {
    cut_.port.addresses = {cut.address, third.address, floating};
    cut_.port.tentative = {floating};
    run(2);
    EXPECT_THAT(served(), ElementsAre(cut.address));
}

TEST_F(relay_brokers, keep_no_service_behind_a_smaller_mtu) {
    cut_.port.link.mtu_bytes = 9000;
    run(2);
    EXPECT_THAT(cut_.broker.relayed(),
                ElementsAre(testing::Pair(1, sensor::relay_state::smaller_mtu)));
}

TEST_F(relay_brokers, lend_no_port_that_is_lost_or_relayed) {
    const relay_message request{.port = here.address};
    here_.port.has_carrier = false;
    run(2);
    EXPECT_THAT(served(), IsEmpty());
    here_.port.has_carrier = cut_.port.has_carrier = true;
    EXPECT_EQ(cut_.broker.admit(2, request, cut_.partners), &cut_.port);
    run(2);
    EXPECT_EQ(cut_.broker.admit(2, request, cut_.partners), nullptr);
}

TEST_F(relay_brokers, cover_a_port_without_other_nodes_only_while_it_is_lent) {
    here_.config.peers.paths.clear();
    here_.look();
    EXPECT_EQ(here_.broker.uncovered().at("eth0"), "no other node is in its subnet");
    here_.lent = {"eth0"};
    here_.look();
    EXPECT_TRUE(here_.broker.covered().contains("eth0"));
}

}  // namespace diskhb::traffic::of_relay_test
