// SPDX-License-Identifier: BSD-3-Clause
// Services stay only while the relay is proven to serve all their clients.
#include <gtest/gtest.h>

#include "host_world.hpp"

namespace diskhb::paths_sim::relay_tests {
namespace {

using outsider = lan::outsider;

constexpr milliseconds wait = service_world::wait;
const lan shared{true, true, outsider::answers, outsider::answers};
const lan of_clients{false, true, outsider::answers, outsider::answers};

void pull_cables(host_world& world) {
    world.has_relay = true;
    world.live(2s);
    for (lan& each : world.lans) {
        each.nics[1] = nic_fault::cable;
    }
}

void expect_usual_standby(host_world& world) {
    world.live(wait - 200ms);
    EXPECT_EQ(world.in_standby(), id_set());
    world.live(1s);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(relayed_services, stay_through_the_fault_and_its_repair) {
    for (const unsigned nodes : {2U, 3U}) {
        for (const nic_fault fault : {nic_fault::cable, nic_fault::silent}) {
            host_world world(nodes, {shared, of_clients});
            pull_cables(world);
            world.lans[0].nics[1] = world.lans[1].nics[1] = fault;
            world.live(120s);
            EXPECT_TRUE(world.decision(1).blamed.is_cut_off);
            world.repair();
            world.lans[0].blocks_nodes = true;  // the nodes take longer to find each other
            world.live(3s);
            world.repair();
            world.live(60s);
            EXPECT_EQ(world.orders, 0U);
        }
    }
}

TEST(relayed_services, leave_as_usual_without_an_answer) {
    host_world world(2, {shared});
    pull_cables(world);
    world.lans[0].relay_loss_percent = 100;
    expect_usual_standby(world);
}

TEST(relayed_services, leave_as_usual_if_one_network_of_clients_is_left_out) {
    host_world world(2, {shared, of_clients});
    pull_cables(world);
    world.lans[1].relay_loss_percent = 100;
    expect_usual_standby(world);
}

TEST(relayed_services, leave_as_usual_if_only_a_host_answers_beside_a_gateway) {
    host_world world(2, {shared});
    pull_cables(world);
    world.lans[0].gateway_ignores_relay = true;
    expect_usual_standby(world);
}

TEST(relayed_services, leave_as_usual_from_a_node_that_forwards) {
    host_world world(2, {shared});
    pull_cables(world);
    world.forwards = true;
    expect_usual_standby(world);
}

TEST(relayed_services, leave_as_usual_from_a_node_with_guests) {
    host_world world(2, {shared});
    world.lans[0].has_guest = true;
    pull_cables(world);
    expect_usual_standby(world);
}

TEST(relayed_services, leave_two_seconds_after_the_proof_has_ended) {
    host_world world(2, {shared});
    pull_cables(world);
    world.live(30s);
    world.lans[0].relay_loss_percent = 100;
    world.live(1500ms);
    EXPECT_EQ(world.in_standby(), id_set());
    world.live(900ms);
    EXPECT_EQ(world.in_standby(), id_set{1});
    EXPECT_EQ(world.fenced, id_set());
}

TEST(relayed_services, leave_when_the_address_of_the_node_is_withdrawn) {
    host_world world(2, {shared});
    pull_cables(world);
    world.live(30s);
    world.lans[0].withdraws_node = true;
    world.live(2s);
    EXPECT_EQ(world.in_standby(), id_set{1});
}

TEST(relayed_services, stay_when_pacemaker_stops_a_virtual_ip) {
    host_world world(2, {shared});
    pull_cables(world);
    world.live(30s);
    world.lans[0].withdraws_service = true;
    world.live(60s);
    EXPECT_EQ(world.orders, 0U);
}

TEST(relayed_services, leave_if_the_relay_works_only_now_and_then) {
    for (const milliseconds gap : {900ms, 1300ms}) {
        SCOPED_TRACE(gap.count());
        host_world world(2, {shared});
        pull_cables(world);
        for (int round = 0; round < 10; ++round) {
            world.lans[0].relay_loss_percent = 0;
            world.live(2s);
            ASSERT_TRUE(round > 1 || world.orders == 0) << "one such gap moves nothing";
            world.lans[0].relay_loss_percent = 100;
            world.live(gap);
        }
        EXPECT_EQ(world.in_standby(), id_set{1});
    }
}

// In a whole world, the standby comes without this rule too.
TEST(relay_grace, adds_up_gaps) {
    using enum ringd::relay_grace::clients;
    ringd::relay_grace grace;
    const auto serve_and_fail = [&] {
        for (int step = 0; step < 28; ++step) {
            grace.step(step < 20 ? relayed : unserved);
        }
        return grace.keeps_services();
    };
    EXPECT_TRUE(serve_and_fail());
    EXPECT_FALSE(serve_and_fail());
}

// In a whole world, the node stays out without this rule too.
TEST(closing_policy, waits_for_evidence_before_it_admits_a_new_node) {
    using ringd::closing_policy;
    ringd::path_rules settings = host_world(2, {shared}).rules(1);
    settings.services = ringd::service_rule::by_host;
    const ringd::cluster_map map(1, {{1, nullptr}, {2, nullptr}});
    ringd::blame blamed;
    blamed.is_affected = false;
    const ringd::closing_input input{
        .quorum = {map, blamed, {}}, .has_corosync = true, .hears_others = true};
    closing_policy policy;
    for (milliseconds now = 100ms; now <= 3s; now += 100ms) {
        policy.step(settings, input, now, 100ms);
        ASSERT_EQ(policy.gate() == diskhb::rules::ring_gate::arriving,
                  now < closing_policy::first_evidence)
            << now.count();
    }
}

TEST(relayed_services, stay_without_proof_while_corosync_has_its_own_network) {
    host_world world(2, {{true}, of_clients});
    pull_cables(world);
    world.lans[0].nics.clear();
    world.lans[1].relay_loss_percent = 100;
    world.live(60s);
    EXPECT_EQ(world.orders, 0U);
}

TEST(relayed_services, leave_if_the_owner_wants_them_moved) {
    host_world world(2, {shared});
    world.rules(1).services = ringd::service_rule::move;
    pull_cables(world);
    expect_usual_standby(world);
}

}  // namespace
}  // namespace diskhb::paths_sim::relay_tests
