// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd tells the unit beside Pacemaker, and what it makes of the answers.
#include "plugin/paths/outlook.hpp"

#include <gmock/gmock.h>

#include "plugin/paths/path_core.hpp"

namespace diskhb::paths::outlook_tests {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

// Node 1 has lost its carrier, and the ring joins it to node 2.
class outage_phases : public testing::Test {
  protected:
    outage_phases() {
        peer_sight& peer = input.peers.emplace_back();
        peer.node_id = 2;
        peer.silent_for = 10ms;
        peer.view.emplace();
        choice().reasons.reach = reach_reason::no_carrier;
        choice().is_apart = true;
        decision.view.emplace().report.emplace().networks.push_back(
            {.key = {},
             .clients = net::client_sign::certain,
             .state = notes::network_state::no_carrier,
             .stands = notes::standing::no_carrier});
    }
    peer_choice& choice() { return decision.peers[2]; }
    notes::network_view& network() { return decision.view.value().report.value().networks.at(0); }
    outage_phase phase() const { return phase_of(input, decision, members); }

    path_input input;
    path_decision decision;
    std::vector<std::uint32_t> members{1, 2};
};

TEST_F(outage_phases, a_closed_ring_carries_nobody) {
    EXPECT_EQ(phase(), outage_phase::carried);
    choice().holds_back = true;
    EXPECT_EQ(phase(), outage_phase::parted);
    choice().holds_back = false;
    choice().is_shut = true;
    EXPECT_EQ(phase(), outage_phase::parted);
}

TEST_F(outage_phases, a_node_with_its_network_is_not_carried) {
    network().state = notes::network_state::answers;
    network().stands = notes::standing::unknown;
    EXPECT_EQ(phase(), outage_phase::elsewhere);
    network().state = notes::network_state::unknown;
    network().stands = notes::standing::hears;
    EXPECT_EQ(phase(), outage_phase::elsewhere);
}

TEST_F(outage_phases, a_death_is_no_outage) {
    input.peers.front().silent_for = 5s;
    EXPECT_EQ(phase(), outage_phase::none);
}

TEST_F(outage_phases, an_outage_lasts_until_the_partitions_have_merged) {
    choice().reasons.reach = reach_reason::answers;
    members = {1};
    EXPECT_EQ(phase(), outage_phase::parted);
    members = {1, 2};
    EXPECT_EQ(phase(), outage_phase::none);
}

// Two NICs under NetworkManager, and two VLANs on the first. Each has the subnet 10.INDEX.0.0/24.
class keepable_host : public testing::Test {
  protected:
    keepable_host() {
        net::host_network host;
        for (const int index : {1, 2, 3, 4}) {
            net::link_info& link = host.links.emplace_back();
            link.index = index;
            link.name = "if" + std::to_string(index);
            link.kind = index > 2 ? "vlan" : "";
            link.parent = index > 2 ? 1 : 0;
            host.addresses.push_back({index, "", address_on(index, 1), 24});
            sensor::network_facts& network = own.networks.emplace_back();
            network.link = link;
            network.has_carrier = network.loses_addresses = network.can_keep_addresses = true;
            network.routes.emplace_back().destination = {address_on(index, 0), 24};
        }
        own.tables = std::make_shared<net::host_network>(host);
    }
    static net::ip_address address_on(int index, std::uint8_t host) {
        return {net::ip_family::v4, {10, static_cast<std::uint8_t>(index), 0, host}};
    }
    void add_link(unsigned link, int index) {
        ringd::peer_path& path = findings[address_on(index, 2)].path;
        path.link = link;
        path.source = address_on(index, 1);
        links |= bit_of(link);
    }
    keepable_interfaces found() const { return keepable_of(own, findings, links, 2); }

    sensor::own_states own;
    sensor::network_findings findings;
    notes::link_set links = 0;
};

TEST_F(keepable_host, has_no_nic_that_corosync_outlives) {
    EXPECT_THAT(found().with_carrier, IsEmpty());
    add_link(0, 3);
    EXPECT_THAT(found().with_carrier, ElementsAre("if1", "if3", "if4"));
    add_link(2, 2);
    EXPECT_THAT(found().with_carrier, IsEmpty());
}

TEST_F(keepable_host, has_none_while_a_running_link_is_unknown) {
    add_link(0, 2);
    EXPECT_THAT(found().with_carrier, ElementsAre("if2"));
    links |= bit_of(2);
    EXPECT_THAT(found().with_carrier, IsEmpty());
}

TEST_F(keepable_host, has_none_whose_routes_another_could_take) {
    add_link(0, 2);
    own.networks.at(1).has_carrier = false;
    EXPECT_THAT(found().without_carrier, ElementsAre("if2"));
    own.networks.at(0).routes.append_range(own.networks.at(1).routes);
    EXPECT_EQ(found(), keepable_interfaces{.nodes = 2});
}

TEST_F(keepable_host, loses_addresses_until_the_unit_says_otherwise) {
    sensor::network_facts& network = own.networks.front();
    EXPECT_TRUE(fails_without_carrier(network, {}));
    EXPECT_TRUE(fails_without_carrier(network, {{"if2"}}));
    EXPECT_FALSE(fails_without_carrier(network, {{"if1"}}));
    network.can_keep_addresses = false;
    EXPECT_TRUE(fails_without_carrier(network, {{"if1"}})) << "it has got a lease";
}

TEST(carrier_watchers, end_services_although_the_addresses_stay) {
    EXPECT_FALSE(fails_without_carrier({}, {}));
    EXPECT_TRUE(fails_without_carrier({}, {.watchers = {"vip"}}));
    EXPECT_TRUE(fails_without_carrier({}, {.are_watchers_unknown = true}));
    EXPECT_THAT(watcher_text({.watchers = {"a", "b", "c"}}),
                testing::ContainsRegex("^a and 2 more fail .*check_link_status=false.*price"));
}

TEST(interfaces_to_keep, are_none_where_a_cut_node_would_go_on_unfenced) {
    const auto kept = [](std::size_t nodes, const cluster_guards& guards) {
        return interfaces_to_keep({{"eth0"}, {}, nodes}, guards, {"eth0"}).size();
    };
    EXPECT_EQ(kept(2, {.has_fencing = true}), 1U);
    EXPECT_EQ(kept(2, {.stops_without_quorum = true}), 0U);
    EXPECT_EQ(kept(3, {.stops_without_quorum = true}), 1U);
    EXPECT_EQ(kept(3, {}), 0U);
}

TEST(interfaces_to_keep, gain_none_without_a_carrier) {
    const keepable_interfaces dark{{}, {"eth0"}, 2};
    EXPECT_THAT(interfaces_to_keep(dark, {.has_fencing = true}, {}), IsEmpty());
    EXPECT_THAT(interfaces_to_keep(dark, {}, {"eth0"}), ElementsAre("eth0"));
}

TEST(path_core, sees_a_restart_of_corosync_that_no_answer_shows) {
    const std::vector<ring_reading> rings;
    const sensor::own_states own;
    path_core core(rings);
    ringd::link_monitor::answer corosync;
    corosync.links.local_node_id = 1;
    path_decision decision;
    const auto has_corosync_after = [&](unsigned losses) {
        corosync.losses = losses;
        core.look(corosync, true, 1s);
        core.decide({{}, own}, [&](auto&&...) -> const path_decision& { return decision; });
        return core.outcome().input.has_corosync;
    };
    EXPECT_TRUE(has_corosync_after(0));
    EXPECT_FALSE(has_corosync_after(1));
    EXPECT_TRUE(has_corosync_after(1));
}

TEST(path_core, shuts_a_node_out_from_the_moment_that_its_gate_is_suspended) {
    const std::vector<ring_reading> rings;
    const sensor::own_states own;
    path_core core(rings);
    path_decision decision;
    decision.peers[2].holds_back = true;
    decision.peers[3].gate = notes::ring_gate::suspended;
    decision.peers[4].gate = notes::ring_gate::closed;
    decision.peers[3].is_shut = decision.peers[4].is_shut = true;
    core.look({}, true, 1s);
    core.decide({{}, own}, [&](auto&&...) -> const path_decision& { return decision; });
    EXPECT_THAT(core.outcome().shut_out, ElementsAre(3U, 4U));
}

}  // namespace
}  // namespace diskhb::paths::outlook_tests
