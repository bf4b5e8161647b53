// SPDX-License-Identifier: BSD-3-Clause
// A node that its clients cannot reach gives up its services, or leaves.
#include <gtest/gtest.h>

#include <random>

#include "service_world.hpp"

namespace diskhb::paths_sim::services_tests {
namespace {

using ringd::port_state;
using ringd::quorum_arbiter;
constexpr milliseconds wait = service_world::wait;
constexpr milliseconds deadline = service_world::deadline;
constexpr milliseconds token = service_world::token;

void expect_nothing_for(service_world& world, milliseconds duration) {
    world.live(duration);
    EXPECT_EQ(world.orders, 0U);
    EXPECT_EQ(world.changes(), 0U);
}

TEST(standby, begins_when_corosync_would_have_lost_the_node) {
    for (const unsigned nodes : {2U, 3U, 5U}) {
        for (const auto port : {port_state::no_carrier, port_state::gateway_lost}) {
            service_world world(nodes);
            world.pull(1, port);
            expect_nothing_for(world, wait - 200ms);
            world.live(500ms);
            EXPECT_EQ(world.in_standby(), id_set{1});
            world.live(60s);
            world.plug(1);
            world.live(29s);
            EXPECT_EQ(world.orders + world.changes(), 1U);
            world.live(2s);
            EXPECT_EQ(world.in_standby(), id_set());
        }
    }
}

TEST(standby, begins_as_soon_for_a_lossy_link_that_knet_has_given_up) {
    service_world world(3);
    world.without_link = {1};
    world.lossy = {{1, 2}, {2, 1}, {1, 3}, {3, 1}};
    expect_nothing_for(world, wait - 200ms);
    world.live(500ms);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(standby, ignores_short_outages_and_a_drill) {
    service_world world(3);
    for (int round = 0; round < 5; ++round) {
        world.pull(1);
        world.live(token);
        world.plug(1);
        world.live(3s);
    }
    world.is_drill = true;
    world.pull(1, port_state::gateway_answers);
    expect_nothing_for(world, 60s);
}

TEST(standby, ignores_a_switch_whose_ports_return_one_by_one) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        for (unsigned id = 1; id <= nodes; ++id) {
            world.pull(id);
        }
        world.live(30s);
        for (unsigned id = 1; id <= nodes; ++id) {
            world.plug(id);
            expect_nothing_for(world, wait - 1s);
        }
    }
}

TEST(standby, spares_a_majority_whatever_its_gateway_does) {
    service_world world(3);
    world.pull(1, port_state::gateway_answers);
    world.ports[2] = world.ports[3] = port_state::gateway_lost;
    world.live(60s);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(standby, spares_a_node_whose_clients_have_another_network) {
    service_world world(2);
    world.hosts[1].serves_nodes_alone = world.hosts[2].serves_nodes_alone = true;
    world.pull(1);
    expect_nothing_for(world, 60s);
    world.hosts[1].has_lost_other_network = true;
    world.pull(2);  // as with one cable between the two
    expect_nothing_for(world, 2s);
    world.live(wait);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(standby, follows_the_keys) {
    service_world world(3);
    world.rules(1).services = ringd::service_rule::stay;
    world.pull(1);
    expect_nothing_for(world, 60s);
    world.rules(1).services = ringd::service_rule::move;
    world.rules(1).cut_off_after = 90s;
    world.hosts[1].serves_nodes_alone = true;
    expect_nothing_for(world, 29s);
    world.live(2s);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(standby, needs_a_better_node_that_can_take_over) {
    using node = diskhb::rules::managed_node;
    for (const auto flag : {&node::is_standby, &node::is_in_maintenance, &node::is_online}) {
        service_world world(3);
        world.managed(2).*flag = world.managed(3).*flag = flag != &node::is_online;
        world.pull(1);
        expect_nothing_for(world, 60s);
    }
}

TEST(standby, spares_a_node_in_maintenance) {
    service_world world(3);
    world.managed(1).is_in_maintenance = true;
    world.pull(1);
    expect_nothing_for(world, 60s);
}

TEST(standby, never_ends_that_of_the_administrator) {
    service_world world(2);
    world.managed(1) = {.node_id = 1, .is_online = true, .is_standby = true};
    world.pull(1);
    world.live(30s);
    world.plug(1);
    expect_nothing_for(world, 60s);
}

TEST(standby, outlasts_restarts_but_not_the_better_node) {
    service_world world(2);
    world.pull(1);
    world.live(30s);
    for (const unsigned node : {1U, 2U}) {
        world.restart(node);
        world.without_corosync = {node};
        world.live(1s);
        world.without_corosync.clear();
        world.live(40s);
    }
    EXPECT_EQ(world.orders, 1U);
    world.kill(2);
    world.live(100ms);
    EXPECT_EQ(world.in_standby(), id_set());
}

TEST(standby, is_set_and_ended_for_a_node_whose_keeper_is_dead) {
    service_world world(2);
    world.without_keeper = {1};
    world.pull(1);
    world.live(wait + 3s);
    EXPECT_EQ(world.in_standby(), id_set{1});
    world.plug(1);
    world.live(33s);
    EXPECT_EQ(world.in_standby(), id_set());
}

TEST(standby, becomes_a_fencing_at_the_deadline) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        world.hanging = {1};
        world.pull(1);
        world.live(wait + deadline - 200ms);
        EXPECT_EQ(world.fenced, id_set());
        world.live(1s);
        EXPECT_EQ(world.fenced, id_set{1});
        world.live(60s);
        EXPECT_EQ(world.fenced, id_set{1});
        EXPECT_EQ(world.in_standby(), id_set());
    }
}

TEST(standby, outlasts_maintenance_and_a_restart_of_pacemaker) {
    service_world world(2);
    world.pull(1);
    world.live(30s);
    world.managed(2).is_in_maintenance = true;
    world.live(30s);
    EXPECT_EQ(world.orders, 1U);
    world.managed(2).is_in_maintenance = false;
    world.without_keeper = {1};
    world.managed(1) = {.node_id = 1};
    world.live(100ms);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(standby, becomes_a_fencing_although_the_network_has_returned) {
    service_world world(2);
    world.hanging = {1};
    world.pull(1);
    world.live(wait + deadline - 1s);
    world.plug(1);
    world.live(2s);
    EXPECT_EQ(world.fenced, id_set{1});
}

TEST(standby, fences_no_node_on_its_own_word) {
    service_world world(2);
    world.hanging = {1};
    world.ports[1] = port_state::no_carrier;
    world.without_answers = {1};
    world.live(60s);
    EXPECT_EQ(world.fenced, id_set());
}

TEST(standby, spares_a_node_without_a_carrier_whose_probes_are_answered) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        world.ports[1] = port_state::no_carrier;
        world.live(60s);
        EXPECT_EQ(world.marked(), id_set());
        EXPECT_EQ(world.orders, 0U);
    }
}

// Its nodes never become empty, and nobody fences them.
service_world busy_world(unsigned nodes) {
    service_world world(nodes, true);
    for (unsigned id = 1; id <= nodes; ++id) {
        world.managers[id] = diskhb::rules::manager_state::pacemaker_busy;
    }
    return world;
}

TEST(leaving, replaces_a_fencing_but_not_with_two_node) {
    for (const unsigned nodes : {2U, 3U}) {
        for (const auto fault : {&service_world::hanging, &service_world::without_keeper}) {
            service_world world(nodes);
            world.cluster.fence_attempts = 0;
            world.*fault = {1};
            world.pull(1);
            world.live(wait + deadline - 200ms);
            EXPECT_EQ(world.out(), id_set());
            EXPECT_EQ(world.decision(2).do_others_close, nodes == 3);
            for (const milliseconds more : {500ms, 60'000ms}) {
                world.live(more);
                EXPECT_EQ(world.out(), nodes == 2 ? id_set() : id_set{1});
            }
        }
    }
}

TEST(leaving, ends_the_outage_without_stonith_also_with_two_node) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes, true);
        for (unsigned id = 1; id <= nodes; ++id) {
            world.managers[id] = diskhb::rules::manager_state::pacemaker_unfenced;
        }
        world.pull(1);
        world.live(wait + deadline - 200ms);
        EXPECT_EQ(world.out(), id_set());
        world.live(600ms);
        EXPECT_EQ(world.out(), id_set{1});
        world.managers[1] = diskhb::rules::manager_state::pacemaker_settled;
        world.live(60s);
        EXPECT_EQ(world.out(), id_set{1});
        world.plug(1);
        world.live(300ms);
        EXPECT_EQ(world.out(), id_set());
    }
}

TEST(leaving, needs_a_manager) {
    service_world world(3, true);
    world.managers.clear();
    world.pull(1);
    expect_nothing_for(world, 60s);
    world.boot(1);
    world.live(3 * token + 1s);
    EXPECT_EQ(world.out(), id_set());
}

TEST(leaving, keeps_out_a_node_that_boots_before_its_pacemaker) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        world.pull(1);
        world.managers.erase(1);
        world.boot(1);
        for (int step = 0; step < 600; ++step) {
            world.run(100ms);
            ASSERT_EQ(world.out(), id_set{1});
        }
    }
}

TEST(leaving, at_the_deadline_needs_a_ballot_that_is_sure) {
    using enum quorum_arbiter;
    // The arbiter, whom it prefers, whether node 1 has lost qnetd, and whether it leaves.
    const std::vector<std::tuple<quorum_arbiter, unsigned, bool, bool>> cases{
        {disk, 1, false, true},     {qdevice, 1, true, true},
        {qdevice, 2, false, true},  {qdevice_by_heuristics, 2, false, false},
        {qdevice, 1, false, false}, {qdevice_by_heuristics, 1, true, true},
        {none, 2, false, true},     {none, 1, false, false}};
    for (const auto& [arbiter, winner, has_lost_qnetd, leaves] : cases) {
        service_world world = busy_world(2);
        world.use_arbiter(arbiter, winner);
        world.hosts[1].has_lost_qnetd = has_lost_qnetd;
        world.pull(1);
        expect_nothing_for(world, wait + deadline - 200ms);
        for (const milliseconds more : {1s, 60s}) {
            world.live(more);
            EXPECT_EQ(world.out(), leaves ? id_set{1} : id_set());
        }
        world.plug(1);
        world.live(300ms);
        EXPECT_EQ(world.out(), id_set());
    }
}

TEST(leaving, is_for_a_whole_side_also_after_its_reset) {
    service_world world = busy_world(4);
    world.use_arbiter(quorum_arbiter::disk);
    world.pull(1, port_state::gateway_lost);
    world.pull(2, port_state::gateway_lost);
    world.network.set(1, 2, true);
    world.live(wait + deadline + 1s);
    world.boot(1);
    world.boot(2);
    for (int step = 0; step < 600; ++step) {
        world.live(100ms);
        ASSERT_EQ(world.out(), id_set({1, 2}));
    }
}

// Splits the network into up to three parts, each with its own evidence.
void split_at_random(service_world& world, unsigned nodes, std::mt19937& random) {
    std::vector<unsigned> part(nodes + 1);
    const auto evidence = random();
    const auto parts = 1 + random() % 3;
    for (unsigned id = 1; id <= nodes; ++id) {
        part[id] = static_cast<unsigned>(random() % parts);
        world.ports[id] = static_cast<port_state>(evidence >> 2 * part[id] & 3U);
        for (unsigned other = 1; other < id; ++other) {
            world.network.set(id, other,
                              part[id] == part[other] && world.ports[id] != port_state::no_carrier);
        }
    }
}

// A new fault can take the quorum that a node has left to. It then returns within a token.
void check_settled(const service_world& world, unsigned nodes) {
    unsigned largest = 0;
    for (unsigned id = 1; id <= nodes; ++id) {
        const unsigned members = world.reach().reached_by(id, nodes);
        if (world.out().contains(id)) {
            ASSERT_LT(members, world.votes.needed) << "a side that has left is quorate";
        } else {
            largest = std::max(largest, members);
        }
    }
    ASSERT_GE(largest + world.votes.of_device, world.votes.needed) << "the rest has no quorum";
    ASSERT_LT(world.in_standby().size(), nodes);
}

TEST(random_splits, leave_a_side_with_services_and_quorum) {
    unsigned departures = 0;
    unsigned orders = 0;
    for (unsigned seed = 0; seed < 48 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        const unsigned nodes = 2 + seed % 4;
        service_world world = seed % 8 < 4 ? busy_world(nodes) : service_world(nodes);
        if (nodes % 2 == 0 && seed % 3 != 0) {
            world.use_arbiter(seed % 3 == 1 ? quorum_arbiter::disk : quorum_arbiter::qdevice);
        }
        for (int round = 0; round < 10; ++round) {
            split_at_random(world, nodes, random);
            world.live(milliseconds(random() % 15'000));
            split_at_random(world, nodes, random);
            world.live(wait + deadline + 2 * token);
            check_settled(world, nodes);
            departures += world.out().empty() ? 0 : 1;
        }
        EXPECT_EQ(world.fenced, id_set());
        orders += world.orders;
    }
    EXPECT_GT(std::min(departures, orders), 50U);
}

}  // namespace
}  // namespace diskhb::paths_sim::services_tests
