// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "plugin/firewall/peer_obstacles.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/sensor/peer_probe.hpp"
#include "plugin/traffic/peer_table.hpp"
#include "plugin/traffic/peers/peer_carrier.hpp"

namespace diskhb::traffic::subnets_tests {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

net::ip_address ip(const std::string& text) {
    return net::parse_ip_address(text).value_or(net::ip_address());
}

constexpr net::mac_address their_mac{2, 0, 0, 0, 0, 2};

TEST(subnet_list_test, survives_the_ring_and_is_no_probe) {
    const subnet_list list{{{ip("10.1.0.2"), 24, their_mac}, {ip("fd00::2"), 64}}, true, true};
    const auto bytes = encode(list);
    EXPECT_EQ(parse_subnet_list(bytes), list);
    EXPECT_FALSE(ringd::parse_peer_probe(bytes));
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(parse_subnet_list(std::span(bytes).first(size))) << size;
    }
}

TEST(subnet_list_test, leaves_out_what_is_no_subnet) {
    const subnet_list list{
        {{ip("10.1.0.2"), 0}, {ip("10.1.0.2"), 32}, {ip("10.1.0.2"), 200}, {ip("127.0.0.1"), 8}}};
    EXPECT_EQ(parse_subnet_list(encode(list)), subnet_list());
}

class own_subnets_test : public testing::Test {
  protected:
    own_subnets_test() {
        add_link("eth0");
        add_link("eth1");
        add(1, "192.0.2.1");
        add(2, "10.1.0.1");
    }
    int add_link(const std::string& name, const char* kind = "") {
        net::link_info& link = host_.links.emplace_back();
        link.index = static_cast<int>(host_.links.size());
        link.name = name;
        link.kind = kind;
        link.up = link.has_carrier = true;
        return link.index;
    }
    void add(int index, const std::string& address, std::uint8_t bits = 24) {
        host_.addresses.push_back({index, host_.link(index).name, ip(address), bits});
    }
    void remove(const char* address) {
        std::erase_if(host_.addresses,
                      [&](const auto& each) { return each.address == ip(address); });
    }
    std::vector<std::string> after(unsigned steps, bool is_calm = true) {
        own_.take(host_, {ip("192.0.2.1")}, left_out_);
        for (unsigned step = 0; step < steps; ++step) {
            if (own_.step(is_calm)) {
                own_.take(host_, {ip("192.0.2.1")}, left_out_);
            }
        }
        std::vector<std::string> all;
        for (const subnet_entry& each : own_.list().entries) {
            all.push_back(net::to_string(each.address));
        }
        return all;
    }

    net::host_ports host_;
    std::set<std::string> left_out_;
    own_subnets own_;
};

TEST_F(own_subnets_test, names_no_floating_address) {
    add(2, "10.1.0.50");
    add(2, "10.9.0.50", 32);
    add(1, "198.51.100.50");
    add(2, "fd00::50", 64);
    add(2, "fd00::1", 64);
    EXPECT_THAT(after(1), ElementsAre("192.0.2.1", "10.1.0.1", "fd00::1"));
}

TEST_F(own_subnets_test, leaves_out_the_way_to_the_volume) {
    after(1);
    left_out_ = {"eth1"};
    EXPECT_THAT(after(1), ElementsAre("192.0.2.1"));
}

TEST_F(own_subnets_test, keeps_an_address_that_goes_in_a_fault) {
    add(2, "10.1.0.50");
    after(1);
    remove("10.1.0.1");
    host_.links[1].has_carrier = false;
    EXPECT_THAT(after(10'000), ElementsAre("192.0.2.1", "10.1.0.1"));
    host_.links[1].has_carrier = true;
    EXPECT_THAT(after(10'000, false), ElementsAre("192.0.2.1", "10.1.0.1"));
    EXPECT_THAT(after(own_subnets::await_for - 1), ElementsAre("192.0.2.1", "10.1.0.1"));
    EXPECT_THAT(after(1), ElementsAre("192.0.2.1", "10.1.0.50"));
}

TEST_F(own_subnets_test, follows_an_address_that_changes) {
    after(1);
    remove("10.1.0.1");
    add(2, "10.1.0.11");
    EXPECT_THAT(after(own_subnets::forget_after), ElementsAre("192.0.2.1", "10.1.0.11"));
}

TEST_F(own_subnets_test, prefers_a_nic_to_the_bridges_of_containers) {
    for (std::size_t number = 0; number < 2 * subnets_most; ++number) {
        add(add_link("br" + std::to_string(number), "bridge"),
            "172.17." + std::to_string(number) + ".1");
    }
    add(add_link("eth2"), "10.2.0.1");
    EXPECT_THAT(after(1),
                testing::AllOf(testing::SizeIs(subnets_most), testing::Contains("10.2.0.1")));
    EXPECT_FALSE(own_.list().is_incomplete);
    for (std::size_t number = 0; number < subnets_most; ++number) {
        add(add_link("vlan" + std::to_string(number)), "10.3." + std::to_string(number) + ".1");
    }
    EXPECT_THAT(after(1), testing::SizeIs(subnets_most));
    EXPECT_TRUE(own_.list().is_incomplete);
}

class shared_subnets_test : public testing::Test {
  protected:
    shared_subnets_test() {
        for (const char* const address : {"192.0.2.1", "10.1.0.1", "172.17.0.1"}) {
            around_.own.push_back({{ip(address), 24}, "any"});
        }
        around_.configured = {ip("192.0.2.1"), ip("192.0.2.2")};
        around_.nodes = {2, 3};
        shared_.take_own(around_);
    }
    void hear(std::uint32_t node_id, std::initializer_list<const char*> addresses) {
        subnet_list list;
        for (const char* const each : addresses) {
            list.entries.push_back({ip(each), 24, their_mac});
        }
        shared_.take_list(node_id, list);
    }
    // Returns the number of lists that were sent.
    std::size_t run(unsigned steps, bool is_calm = true) {
        std::size_t told = 0;
        for (unsigned step = 0; step < steps; ++step) {
            told += shared_.step({2}, is_calm).tell.size();
        }
        return told;
    }
    std::vector<std::string> paired() const {
        std::vector<std::string> all;
        for (const auto& [address, pair] : shared_.all()) {
            all.push_back(net::to_string(address));
        }
        return all;
    }
    const shared_subnet& second() const { return shared_.all().at(ip("10.1.0.2")); }

    shared_subnets::surroundings around_;
    shared_subnets shared_;
};

TEST_F(shared_subnets_test, pairs_only_further_subnets_of_both_nodes) {
    hear(2, {"192.0.2.2", "10.1.0.2", "10.2.0.2", "172.17.0.1"});
    hear(9, {"10.1.0.9"});
    EXPECT_THAT(paired(), ElementsAre("10.1.0.2"));
    hear(3, {"10.1.0.2"});
    EXPECT_THAT(paired(), IsEmpty()) << "two nodes name it";
}

TEST_F(shared_subnets_test, takes_no_other_host_for_the_node) {
    hear(2, {"10.1.0.2"});
    run(50);
    shared_.take_arp(ip("10.1.0.2"), {2, 0, 0, 0, 0, 99});
    EXPECT_EQ(second().proof, subnet_proof::none);
    EXPECT_FALSE(second().is_silent());
}

TEST_F(shared_subnets_test, notices_a_loss_where_only_arp_passes) {
    hear(2, {"10.1.0.2"});
    shared_.take_arp(ip("10.1.0.2"), their_mac);
    run(9, false);
    EXPECT_TRUE(second().is_silent());
    shared_.take_arp(ip("10.1.0.2"), their_mac);
    EXPECT_FALSE(second().is_silent());
}

TEST_F(shared_subnets_test, has_a_new_revision_only_after_a_change) {
    auto seen = shared_.revision();
    const auto has_changed = [&] {
        return std::exchange(seen, shared_.revision()) != shared_.revision();
    };
    hear(2, {"10.1.0.2"});
    EXPECT_TRUE(has_changed());
    shared_.take_arp(ip("10.1.0.2"), their_mac);
    EXPECT_TRUE(has_changed());
    shared_.take_probe(ip("10.1.0.2"));
    EXPECT_TRUE(has_changed());
    shared_.take_probe(ip("10.1.0.2"));
    run(5, false);
    EXPECT_FALSE(has_changed());
}

TEST_F(shared_subnets_test, forgets_no_subnet_during_a_fault) {
    hear(2, {"10.1.0.2"});
    shared_.take_probe(ip("10.1.0.2"));
    run(1, false);
    hear(2, {});
    run(10'000, false);
    EXPECT_THAT(paired(), ElementsAre("10.1.0.2"));
    run(shared_subnets::drop_after_calm);
    EXPECT_THAT(paired(), IsEmpty());
}

TEST_F(shared_subnets_test, keeps_what_it_remembers_until_the_node_stays_mute) {
    shared_.remember(ip("10.1.0.2"), {2, ip("10.1.0.1"), subnet_proof::probe});
    run(shared_subnets::list_lifetime - 1);
    EXPECT_THAT(paired(), ElementsAre("10.1.0.2"));
    run(1);
    EXPECT_THAT(paired(), IsEmpty());
}

TEST_F(shared_subnets_test, never_routes_an_address_that_has_come_here) {
    hear(2, {"10.1.0.2"});
    shared_.take_probe(ip("10.1.0.2"));
    around_.local = {ip("10.1.0.2")};
    shared_.take_own(around_);
    EXPECT_THAT(paired(), IsEmpty());
}

TEST_F(shared_subnets_test, tells_rarely_unless_there_is_news) {
    EXPECT_EQ(run(10 * shared_subnets::list_interval), 10U);
    shared_.tell_all();
    EXPECT_EQ(run(30), 3U);
    shared_.take_list(2, {.asks = true});
    EXPECT_EQ(run(1), 1U);
}

TEST(found_subnet_test, passes_no_packet_from_another_subnet) {
    ringd::peer_table table;
    table.set({{2, "", ip("192.0.2.1"), ip("192.0.2.2"), 0},
               {2, "", ip("10.1.0.1"), ip("10.1.0.2"), {}, ringd::path_origin::found}},
              {}, {{ip("10.1.0.1"), {ip("10.1.0.50")}}});
    const auto passes = [&](const char* from, const char* to) {
        return table.decide_inbound(2, net::make_udp_packet(ip(from), ip(to), 53, {})).has_value();
    };
    EXPECT_TRUE(passes("10.1.0.2", "10.1.0.1"));
    EXPECT_TRUE(passes("10.1.0.2", "10.1.0.50"));
    EXPECT_FALSE(passes("192.0.2.2", "10.1.0.1"));
    EXPECT_FALSE(passes("10.1.0.2", "192.0.2.1"));
}

std::string judge(const auto& function, const std::string& policy, const std::string& rules) {
    return function(
        daemon::parse_nft(
            "table inet site {\nchain in {\ntype filter hook input priority 0; policy " + policy +
            ";\n" + rules + "\n}\n}\n"),
        daemon::peer_network{"eth1", ip("10.1.0.1"), ip("10.1.0.2")}, "dhb0r");
}

TEST(found_subnet_test, opens_no_port_that_is_closed_on_its_nic) {
    const auto opening = [](const char* policy, const char* rules) {
        return judge(daemon::firewall_opening, policy, rules);
    };
    EXPECT_THAT(opening("accept", "iifname eth1 tcp dport 5432 drop"), HasSubstr("5432/tcp"));
    EXPECT_THAT(opening("drop", "iifname dhb0r accept\nudp dport 5404 accept"), HasSubstr("eth1"));
    EXPECT_NE(opening("accept", "iifname eth1 ip saddr @unknown drop"), "");
    EXPECT_NE(opening("accept", "iifname eth1 ip protocol icmp drop"), "");
    EXPECT_EQ(opening("drop", "tcp dport 22 accept\niifname eth0 accept"), "");
    EXPECT_EQ(opening("drop", "iifname { eth1, dhb0r } accept"), "");
    EXPECT_EQ(opening("drop", "iifname eth1 accept"), "");
}

TEST(found_subnet_test, finds_a_firewall_that_blocks_the_node_everywhere) {
    EXPECT_NE(judge(daemon::firewall_block, "accept", "ip saddr 10.1.0.2 drop"), "");
    EXPECT_EQ(judge(daemon::firewall_block, "drop", "tcp dport 5432 accept"), "");
}

TEST(found_subnet_test, reads_the_ends_of_a_tunnel) {
    EXPECT_THAT(tunnel_ends_in("a2V5=\t10.1.0.2:51820\nb2V5=\t[fd00::3]:51820\nc2V5=\t(none)\n"),
                ElementsAre(ip("10.1.0.2"), ip("fd00::3")));
    EXPECT_THAT(tunnel_ends_in("vxlan id 7 remote 10.1.0.2 local 10.1.0.1 dev eth1"),
                ElementsAre(ip("10.1.0.2")));
}

class own_sources_test : public testing::Test {
  protected:
    own_sources_test() {
        host_.links = {{1, true, true, 1500, 0, "", "eth0", 0, 0, net::mac_address{2}}};
    }
    source_state see(bool has_address, bool has_carrier) {
        host_.addresses.assign(has_address ? 1 : 0, {1, "eth0", own_, 24});
        host_.links[0].has_carrier = has_carrier;
        sources_.take(host_, {own_, listed_}, {own_});
        return sources_.state_of(own_);
    }
    source_state after(unsigned steps) {
        for (; steps > 0; --steps) {
            sources_.step();
        }
        return sources_.state_of(own_);
    }

    const net::ip_address own_ = ip("192.0.2.1");
    const net::ip_address listed_ = ip("10.8.0.1");
    net::host_ports host_;
    own_sources sources_;
};

TEST_F(own_sources_test, gives_up_an_address_that_leaves_an_interface_with_a_carrier) {
    EXPECT_FALSE(may_hold(sources_.state_of(own_)));
    EXPECT_TRUE(may_hold(see(true, true)));
    EXPECT_EQ(see(false, true), source_state::missing);
    EXPECT_FALSE(may_hold(sources_.state_of(own_)));
    EXPECT_EQ(see(false, false), source_state::missing);
    EXPECT_EQ(see(true, false), source_state::present);
}

TEST_F(own_sources_test, holds_an_address_until_shortly_after_its_carrier_has_returned) {
    see(true, true);
    EXPECT_TRUE(may_hold(see(false, false)));
    EXPECT_EQ(after(10 * own_sources::await_for), source_state::unplugged);
    see(false, true);
    EXPECT_EQ(after(own_sources::await_for - 1), source_state::unplugged);
    see(false, true);
    EXPECT_EQ(after(1), source_state::missing);
    EXPECT_EQ(see(false, false), source_state::missing);
}

TEST_F(own_sources_test, looks_for_the_carrier_below_a_bridge) {
    host_.links[0].kind = "bridge";
    host_.links.push_back({2, true, true, 1500, 0, "tun", "tap0", 1});
    host_.links.push_back({3, true, false, 1500, 0, "", "eno1", 1});
    see(true, true);
    EXPECT_EQ(see(false, true), source_state::unplugged);
}

TEST_F(own_sources_test, holds_only_an_address_of_the_nodelist_after_a_boot_without_a_carrier) {
    EXPECT_EQ(see(false, true), source_state::missing);
    EXPECT_EQ(see(false, false), source_state::unplugged);
    EXPECT_EQ(sources_.state_of(listed_), source_state::missing);
    host_.links.push_back({2, true, true, 1500, 0, "", "eth1", 0, 0, net::mac_address{4}});
    EXPECT_EQ(see(false, false), source_state::missing);
}

// Node 1, with a link of Corosync and a second subnet to node 2, which the test plays.
class peer_carrier_test : public testing::Test {
  protected:
    static ringd::daemon_config two_nodes() {
        ringd::daemon_config config;
        config.node_id = 1;
        config.nodes = {{"n1", 1, {}}, {"n2", 2, {}}};
        config.rings.emplace_back().link = 1;
        config.peers.ring = "dhb0";
        config.peers.paths = {{2, "n2", ip("192.0.2.1"), ip("192.0.2.2"), 0}};
        return config;
    }

    peer_carrier_test() {
        auto host = std::make_shared<net::host_network>();
        host->addresses = {{1, "eth0", ip("192.0.2.1"), 24}, {2, "eth1", ip("10.1.0.1"), 24}};
        sensor::network_facts& second = own_->networks.emplace_back();
        second.link = host->links.emplace_back(
            net::link_info{2, true, true, 1500, 0, "", "eth1", 0, 0, net::mac_address{2}});
        second.has_carrier = second.is_shared = second.is_lit_elsewhere = true;
        own_->tables = host;
        peers_->corosync.links.others.emplace_back().node_id = 2;
        peers_->corosync.links.others[0].links[1].connected = true;
        carrier_->take_config();
    }

    void probe_network() {
        peers_->corosync.links.others[0].links[0].connected = !lost_.contains(first_);
        for (const ringd::peer_path& path : carrier_->probed_paths()) {
            sensor::network_finding& found = peers_->addresses[path.address];
            const bool passes = !lost_.contains(path.address);
            found.path = path;
            found.verdict.is_proven |= passes;
            found.verdict.missed = passes ? 0 : found.verdict.missed + 1;
            found.verdict.answered = passes ? found.verdict.answered + 1 : 0;
        }
    }

    void answer(const subnet_actions& todo) {
        input_.subnets = {};
        if (todo.survey_scope) {
            input_.subnets.scope = scope_;
        }
        if (todo.survey_filters) {
            input_.subnets.filters = {{first_, {}}, {second_, filters_}};
        }
        if (!todo.lists.empty() && has_peers_) {
            carrier_->take_list(2, {{{second_, 24, their_mac}}});
        }
        if (!todo.questions.empty() && passes_arp_) {
            input_.subnets.arp_answers = {{2, {second_, their_mac}}};
        }
        record_ = todo.record.value_or(record_);
    }

    void run(int steps) {
        for (; steps > 0; --steps) {
            now_ += ringd::peer_policy::step_interval;
            probe_network();
            const auto todo = carrier_->step(input_, now_);
            carrier_->take_routes([&](const ringd::peer_path&) { return route_error_; }, now_);
            answer(todo.subnets);
            for (auto [path, probe] : todo.probes) {
                probe.is_reply = true;
                if (has_peers_ && carrier_->take_probe(2, probe, now_).injects && passes_test_) {
                    carrier_->take_firewall_test(probe, now_);
                }
            }
        }
    }
    void lose(std::set<net::ip_address> addresses) {
        run(30);
        EXPECT_EQ(carrier_->why_uncarried(), "");
        lost_ = std::move(addresses);
        run(20);
    }
    void remove_first_address(bool has_carrier) {
        auto host = std::make_shared<net::host_network>(*own_->tables);
        std::erase_if(host->addresses, [](const auto& each) { return each.interface == "eth0"; });
        host->links.resize(1);
        host->links.push_back(
            {1, true, has_carrier, 1500, 0, "", "eth0", 0, 0, net::mac_address{4}});
        own_->tables = host;
    }
    void restart() {
        config_ = two_nodes();
        peers_->addresses.clear();
        carrier_.emplace(config_, 8, record_).take_config();
        run(30);
    }
    bool is_carried(const net::ip_address& address) const {
        return carrier_->paths().at(address).is_on_ring;
    }

    const net::ip_address first_ = ip("192.0.2.2");
    const net::ip_address second_ = ip("10.1.0.2");
    ringd::daemon_config config_ = two_nodes();
    std::optional<peer_carrier> carrier_{std::in_place, config_, 7};
    std::shared_ptr<sensor::peer_states> peers_ = std::make_shared<sensor::peer_states>();
    std::shared_ptr<sensor::own_states> own_ = std::make_shared<sensor::own_states>();
    carrier_input input_{{peers_, own_}, {{2}}};
    peer_carrier::time now_{0};
    std::set<net::ip_address> lost_;
    subnet_scope scope_;
    filter_verdict filters_;
    std::string route_error_;
    std::string record_;
    bool has_peers_ = true;
    bool passes_arp_ = true;
    bool passes_test_ = true;
};

TEST_F(peer_carrier_test, carries_a_found_subnet_while_it_is_lost) {
    lose({second_});
    EXPECT_TRUE(is_carried(second_));
    EXPECT_FALSE(is_carried(first_));
    EXPECT_EQ(carrier_->why_uncarried(), "");
    EXPECT_EQ(config_.peers.paths.back().origin, ringd::path_origin::found);
    lost_.clear();
    run(5);
    EXPECT_FALSE(is_carried(second_));
}

TEST_F(peer_carrier_test, opens_no_port_that_the_firewall_closes_on_the_nic) {
    filters_.opens = "5432/tcp is closed";
    lose({first_, second_});
    EXPECT_TRUE(is_carried(first_));
    EXPECT_FALSE(is_carried(second_));
    EXPECT_THAT(carrier_->why_uncarried(),
                HasSubstr("10.1.0.0/24 to node 2 (n2) at 10.1.0.2: 5432/tcp is closed"));
    EXPECT_EQ(carrier_->take_probe(2, {false, second_, ip("10.1.0.1")}, now_).path, nullptr);
}

TEST_F(peer_carrier_test, counts_no_subnet_as_carried_whose_traffic_the_ring_drops) {
    filters_.drops = "dhb0r is closed";
    lose({second_});
    EXPECT_TRUE(is_carried(second_));
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("dhb0r is closed"));
}

TEST_F(peer_carrier_test, needs_an_answer_through_the_firewalls) {
    passes_test_ = false;
    lose({second_});
    EXPECT_FALSE(is_carried(second_));
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("UDP port 5404"));
}

TEST_F(peer_carrier_test, needs_the_route_in_the_kernel) {
    route_error_ = "no route";
    lose({first_});
    EXPECT_FALSE(is_carried(first_));
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("no route"));
}

TEST_F(peer_carrier_test, tells_of_a_shut_ring_what_it_would_carry) {
    input_.shut_out = {2};
    lose({first_, second_});
    EXPECT_FALSE(is_carried(first_));
    EXPECT_EQ(carrier_->why_uncarried(), "");
    input_.shut_out.clear();
    run(1);
    EXPECT_TRUE(is_carried(first_));
}

TEST_F(peer_carrier_test, takes_its_routes_from_a_ring_that_shuts_without_spoiling_a_proof) {
    lose({first_});
    for (const bool is_shut : {true, false}) {
        input_.shut_out = is_shut ? std::set{2U} : std::set<std::uint32_t>();
        for (int step = 0; step < 50; ++step) {
            run(1);
            ASSERT_EQ(is_carried(first_), !is_shut);
            ASSERT_EQ(carrier_->why_uncarried(), "");
        }
    }
}

TEST_F(peer_carrier_test, keeps_the_error_of_a_route_while_the_ring_is_shut) {
    route_error_ = "no route";
    lose({first_});
    input_.shut_out = {2};
    route_error_.clear();
    run(20);
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("no route"));
    input_.shut_out.clear();
    run(1);
    EXPECT_EQ(carrier_->why_uncarried(), "");
}

TEST_F(peer_carrier_test, misses_no_subnet_of_a_dead_node) {
    has_peers_ = false;
    lose({first_});
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("does not answer over the ring"));
    input_.hearers.clear();
    run(1);
    EXPECT_EQ(carrier_->why_uncarried(), "");
}

TEST_F(peer_carrier_test, misses_a_subnet_that_passes_only_arp_when_that_ends) {
    lost_ = {second_};
    run(30);
    EXPECT_EQ(carrier_->why_uncarried(), "");
    passes_arp_ = false;
    run(20);
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("no probe has passed"));
}

TEST_F(peer_carrier_test, misses_a_lost_subnet_of_a_node_that_names_none) {
    has_peers_ = false;
    lose({});
    own_->networks[0].has_carrier = false;
    run(1);
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("10.1.0.0/24 to node 2: that node names no"));
}

TEST_F(peer_carrier_test, carries_nothing_that_may_lie_under_a_tunnel) {
    scope_.unknown_tunnel = "tun0";
    lose({second_});
    EXPECT_FALSE(is_carried(second_));
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("under the tunnel tun0"));
}

TEST_F(peer_carrier_test, leaves_out_the_way_to_the_volume) {
    scope_.left_out = {"eth1"};
    lose({second_});
    EXPECT_FALSE(carrier_->paths().contains(second_));
    EXPECT_EQ(carrier_->why_uncarried(), "");
}

TEST_F(peer_carrier_test, carries_a_found_subnet_after_a_restart_in_the_fault) {
    lose({first_, second_});
    restart();
    EXPECT_TRUE(is_carried(second_));
}

TEST_F(peer_carrier_test, carries_nothing_from_or_to_an_address_whose_lease_has_ended) {
    lose({first_});
    remove_first_address(true);
    run(1);
    EXPECT_FALSE(is_carried(first_));
    EXPECT_EQ(carrier_->take_probe(2, {false, first_, ip("192.0.2.1")}, now_).path, nullptr);
    input_.shut_out = {2};
    run(1);
    EXPECT_THAT(carrier_->why_uncarried(), HasSubstr("this host lacks its address 192.0.2.1"));
}

TEST_F(peer_carrier_test, remembers_through_a_restart_how_an_address_has_gone) {
    lose({first_});
    remove_first_address(false);
    restart();
    EXPECT_TRUE(is_carried(first_));
    remove_first_address(true);
    restart();
    EXPECT_FALSE(is_carried(first_));
    remove_first_address(false);
    restart();
    EXPECT_FALSE(is_carried(first_));
}

TEST_F(peer_carrier_test, takes_the_first_ring_on_which_the_node_beats) {
    input_.hearers = {{2, 0, std::chrono::seconds(1)}, {2, 1}, {2, 2}};
    lose({first_});
    EXPECT_EQ(carrier_->paths().at(first_).ring, 1U);
}

TEST_F(peer_carrier_test, answers_only_the_owner_of_an_address_and_only_injected_tests) {
    const ringd::peer_probe probe{false, first_, ip("192.0.2.1"), ringd::firewall_test_bit};
    EXPECT_FALSE(carrier_->take_probe(3, probe, now_).injects);
    EXPECT_FALSE(carrier_->take_firewall_test(probe, now_).reply);
    EXPECT_FALSE(carrier_->take_probe(2, probe, now_).reply);
    EXPECT_TRUE(carrier_->take_firewall_test(probe, now_).reply);
    EXPECT_FALSE(carrier_->take_firewall_test(probe, now_).reply);
}

}  // namespace
}  // namespace diskhb::traffic::subnets_tests
