// SPDX-License-Identifier: BSD-3-Clause
// From raw answers to the ranking of the nodes, on hosts with several networks.
#include <gtest/gtest.h>

#include "host_world.hpp"

namespace diskhb::paths_sim::hosts_tests {
namespace {

using enum nic_fault;
using outsider = lan::outsider;
using diskhb::notes::network_state;
using sensor::question_kind;

constexpr milliseconds wait = service_world::wait;
const lan shared{true, true, outsider::answers, outsider::answers};
const lan bare{true, true, outsider::none, outsider::answers};
const lan of_cluster{true};
const lan of_clients{false, true, outsider::answers, outsider::answers};
const lan management{false, false, outsider::answers};

// Returns who is marked once Corosync alone would have acted.
id_set outcome(host_world& world) {
    world.run(wait - 200ms);
    EXPECT_EQ(world.marked(), id_set());
    world.run(1s);
    const id_set found = world.marked();
    world.run(90s);
    EXPECT_EQ(world.marked(), found);
    return found;
}

TEST(witnesses, show_each_fault_of_a_nic_with_and_without_a_gateway) {
    for (const lan& network : {shared, bare}) {
        for (const nic_fault fault : {cable, silent, firewall, loss, address}) {
            for (const unsigned node : {1U, 2U}) {
                host_world world(2, {network}, true);
                world.lans[0].nics[node] = fault;
                EXPECT_EQ(outcome(world), id_set{node}) << static_cast<int>(fault);
            }
        }
    }
}

TEST(witnesses, count_from_the_fault_if_knet_notices_it_late) {
    host_world world(2, {shared});
    world.knet_delay = path_world::token * 3 / 2;
    world.lans[0].nics[1] = firewall;
    EXPECT_EQ(outcome(world), id_set{1});
}

TEST(witnesses, that_have_answered_pings_prove_nothing_by_arp) {
    host_world world(2, {shared});
    world.lans[0].nics[1] = firewall;
    world.run(4s);
    for (int step = 0; step < 200; ++step) {
        world.run(100ms);
        ASSERT_EQ(world.states(1).networks.front().view.state, network_state::filtered) << step;
    }
}

TEST(witnesses, are_asked_by_arp_if_they_never_answered_pings) {
    host_world world(2, {{true, true, outsider::ignores_pings}});
    world.lans[0].nics[1] = silent;
    EXPECT_EQ(outcome(world), id_set{1});
}

TEST(witnesses, are_known_to_a_diskhbd_that_starts_behind_a_firewall) {
    host_world world(2, {bare});
    world.lans[0].nics[1] = firewall;
    world.run(3s);
    world.forget(1);
    world.run(wait + 3s);
    EXPECT_EQ(world.marked(), id_set{1});
}

TEST(witnesses, are_never_a_node_or_a_virtual_ip) {
    for (const unsigned node : {1U, 2U}) {
        host_world world(2, {of_cluster, {false, true}});
        world.lans[0].blocks_nodes = true;
        world.lans[1].nics[node] = silent;
        EXPECT_EQ(outcome(world), id_set());
        EXPECT_EQ(world.states(3 - node).summary.report->networks.at(1).state,
                  network_state::unknown);
    }
}

TEST(witnesses, are_asked_by_arp_again_when_they_stop_to_answer_all_pings) {
    host_world world(2, {{true, true, outsider::answers}});
    world.lans[0].gateway = outsider::ignores_pings;
    world.run(100s);
    EXPECT_EQ(world.states(1).networks.front().view.state, network_state::answers);
}

TEST(witnesses, that_answer_another_node_are_not_forgotten) {
    host_world world(2, {of_cluster, of_clients});
    world.lans[1].nics[1] = firewall;
    world.run(300s);
    EXPECT_EQ(world.marked(), id_set()) << "Corosync's links suffice";
    world.lans[0].blocks_nodes = true;
    EXPECT_EQ(outcome(world), id_set{1});
}

TEST(witnesses, get_few_packets) {
    host_world idle(2, {shared});
    idle.asked.clear();
    idle.run(600s);
    EXPECT_LE(idle.asked[question_kind::ping], 41U);
    EXPECT_EQ(idle.asked[question_kind::arp], 0U);

    std::vector<lan> many(20, management);
    many[0] = shared;
    host_world world(2, many);
    for (lan& each : world.lans) {
        each.nics[1] = silent;
    }
    for (int second = 0; second < 30; ++second) {
        world.asked.clear();
        world.run(1s);
        ASSERT_LE(world.asked[question_kind::arp], 9U);
    }
    EXPECT_EQ(world.asked[question_kind::ping], 0U) << "each would make the kernel ask by ARP";
    EXPECT_EQ(world.marked(), id_set{1});
}

TEST(clients, count_if_any_node_has_seen_them) {
    host_world world(2, {bare, management});
    world.lans[0].nics[2] = cable;
    EXPECT_EQ(outcome(world), id_set{2});
}

TEST(clients, keep_out_a_node_that_boots_without_their_network) {
    for (const nic_fault fault : {cable, silent, firewall}) {
        host_world world(2, {bare, management});
        world.lans[0].nics[1] = fault;
        world.run(wait + 2s);
        world.use(config::service_rule::close);
        world.forget(1);
        world.boot(1);
        for (int step = 0; step < 600; ++step) {
            world.run(100ms);
            ASSERT_FALSE(world.reach().has(1, 2)) << static_cast<int>(fault) << ", step " << step;
        }
    }
}

TEST(clients, are_remembered_after_their_address_has_gone) {
    host_world world(2, {bare, management}, true);
    world.lans[0].nics[1] = cable;
    EXPECT_EQ(outcome(world), id_set{1});
    EXPECT_EQ(world.states(1).networks.front().view.clients, net::client_sign::certain);
}

TEST(clients, that_all_nodes_have_lost_count_against_none) {
    for (const nic_fault fault : {cable, silent}) {
        host_world world(2, {of_cluster, {false, true, outsider::answers}});
        world.lans[0].of_switch = world.lans[1].of_switch = fault;
        EXPECT_EQ(outcome(world), id_set());
        world.lans[0].of_switch = none;
        world.lans[0].nics[2] = cable;
        EXPECT_EQ(outcome(world), id_set{2}) << "Corosync's network decides";
    }
}

TEST(clients, of_a_virtual_ip_outrank_a_gateway) {
    host_world world(2, {of_cluster, {false, true, outsider::none, outsider::answers}, management});
    world.lans[0].nics[1] = world.lans[2].nics[1] = cable;
    world.lans[1].nics[2] = silent;
    EXPECT_EQ(outcome(world), id_set{2});
}

TEST(clients, of_equal_rank_tie) {
    host_world world(2, {of_cluster, of_clients, of_clients});
    world.lans[0].nics[1] = world.lans[1].nics[1] = cable;
    world.lans[2].nics[2] = silent;
    EXPECT_EQ(outcome(world), id_set());
    for (const unsigned node : {1U, 2U}) {
        EXPECT_FALSE(world.decision(node).blamed.is_cut_off) << node;
    }
}

TEST(clients, are_not_cut_off_by_an_old_fault_of_a_link_without_them) {
    host_world world(2, {of_cluster, shared});
    world.lans[0].nics[1] = cable;
    world.lans[1].blocks_nodes = true;
    EXPECT_EQ(outcome(world), id_set());
}

TEST(halves, stay_as_they_are_after_a_shared_loss) {
    for (const nic_fault fault : {none, cable, silent}) {
        lan network = shared;
        network.has_qnetd = true;
        host_world world(2, {network}, true);
        world.lans[0].of_switch = fault;
        world.lans[0].blocks_nodes = true;
        EXPECT_EQ(outcome(world), id_set());
    }
}

TEST(halves, are_told_apart_by_qnetd_before_its_vote_ends) {
    lan network = shared;
    network.has_qnetd = true;
    host_world world(2, {network});
    world.lans[0].is_first_room_cut = true;
    EXPECT_EQ(outcome(world), id_set{1});
    EXPECT_EQ(world.decision(2).blamed.cause, paths::shortfall::quorum_device);
}

// The first network has the services. Somebody there answers pings, or nothing could tell.
std::vector<lan> draw_networks(unsigned nodes, std::mt19937& random) {
    std::vector<lan> lans(1 + random() % 3);
    for (lan& each : lans) {
        each = {random() % 2 == 0, false, static_cast<outsider>(random() % 3)};
    }
    lans[random() % lans.size()].is_of_cluster = true;
    lans[random() % lans.size()].has_qnetd = nodes == 2 && random() % 2 == 0;
    lans[0].has_service = true;
    lans[0].gateway = random() % 2 == 0 ? outsider::answers : outsider::none;
    lans[0].client =
        lans[0].gateway == outsider::none ? outsider::answers : static_cast<outsider>(random() % 3);
    return lans;
}

void draw_faults(host_world& world, unsigned nodes, std::mt19937& random) {
    for (auto faults = 1 + random() % 3; faults > 0; --faults) {
        lan& where = world.lans[random() % world.lans.size()];
        const auto kind = random() % 8;
        if (kind < 5) {
            where.nics[static_cast<unsigned>(1 + random() % nodes)] =
                static_cast<nic_fault>(1 + kind);
        } else if (kind == 5) {
            where.of_switch = random() % 2 == 0 ? cable : silent;
        } else {
            where.blocks_nodes = true;
        }
    }
}

bool is_in_majority(const host_world& world, unsigned node, unsigned nodes) {
    return 2 * world.network.reached_by(node, nodes) > nodes;
}

// Returns whether the node is marked.
bool check_node(const host_world& world, unsigned node, unsigned nodes) {
    bool could_serve_better = false;
    bool has_heir = false;
    for (unsigned other = 1; other <= nodes; ++other) {
        const bool could_be_cluster = 2 * world.network.reached_by(other, nodes) >= nodes;
        if (!world.network.has(node, other) && could_be_cluster) {
            could_serve_better |= world.can_serve(other) && !world.can_serve(node);
            has_heir |= world.can_serve(other) || !world.can_serve(node) ||
                        is_in_majority(world, other, nodes);
        }
    }
    const bool is_marked = world.marked().contains(node);
    if (is_in_majority(world, node, nodes)) {
        EXPECT_FALSE(is_marked) << "a majority is marked: " << node;
    } else {
        EXPECT_TRUE(is_marked || !could_serve_better) << "clients wait for node " << node;
        EXPECT_TRUE(!is_marked || has_heir) << "clients lose node " << node;
    }
    return is_marked;
}

TEST(drawn_hosts, are_ranked_by_what_their_clients_get) {
    unsigned marks = 0;
    for (unsigned seed = 0; seed < 400 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        const unsigned nodes = seed % 3 == 0 ? 3 : 2;
        host_world world(nodes, draw_networks(nodes, random), random() % 2 == 0);
        draw_faults(world, nodes, random);
        world.run(wait + 8s);
        for (unsigned node = 1; node <= nodes; ++node) {
            marks += check_node(world, node, nodes) ? 1 : 0;
        }
        world.repair();
        world.run(32s);
        EXPECT_EQ(world.marked(), id_set());
    }
    EXPECT_GT(marks, 100U);
}

}  // namespace
}  // namespace diskhb::paths_sim::hosts_tests
