// SPDX-License-Identifier: BSD-3-Clause
// Services stay only while the relay is proven to serve all their clients.
#include <gtest/gtest.h>

#include "host_world.hpp"

namespace diskhb::paths_sim::relay_tests {
namespace {

using outsider = lan::outsider;

const lan shared{true, true, outsider::answers, outsider::answers};
const lan of_clients{false, true, outsider::answers, outsider::answers};

void pull_cables(host_world& world, config::service_rule rule = config::service_rule::close) {
    world.has_relay = true;
    world.use(rule);
    world.run(2s);
    for (lan& each : world.lans) {
        each.nics[1] = nic_fault::cable;
    }
}

// The ring closes, and stays closed.
void expect_usual_close(host_world& world) {
    world.run(2s);
    for (int step = 0; step < 300; ++step, world.run(100ms)) {
        ASSERT_FALSE(world.reach().has(1, 2)) << step;
    }
}

TEST(relayed_services, stay_through_the_fault_and_its_repair) {
    for (const unsigned nodes : {2U, 3U}) {
        for (const nic_fault fault : {nic_fault::cable, nic_fault::silent}) {
            host_world world(nodes, {shared, of_clients});
            pull_cables(world);
            world.lans[0].nics[1] = world.lans[1].nics[1] = fault;
            world.run(120s);
            EXPECT_TRUE(world.decision(1).blamed.is_cut_off);
            EXPECT_EQ(world.changes(), 0U);
            world.repair();
            world.lans[0].blocks_nodes = true;  // the nodes take longer to find each other
            world.run(3s);
            EXPECT_TRUE(world.reach().has(1, 2));
            world.repair();
            world.run(1s);
            EXPECT_FALSE(world.stands_back(1, 2));
        }
    }
}

TEST(relayed_services, leave_as_usual_without_an_answer) {
    host_world world(2, {shared});
    pull_cables(world);
    world.lans[0].relay_loss_percent = 100;
    expect_usual_close(world);
}

TEST(relayed_services, leave_as_usual_if_one_network_of_clients_is_left_out) {
    host_world world(2, {shared, of_clients});
    pull_cables(world);
    world.lans[1].relay_loss_percent = 100;
    expect_usual_close(world);
}

TEST(relayed_services, leave_as_usual_if_only_a_host_answers_beside_a_gateway) {
    host_world world(2, {shared});
    pull_cables(world);
    world.lans[0].gateway_ignores_relay = true;
    expect_usual_close(world);
}

TEST(relayed_services, leave_as_usual_from_a_node_that_forwards) {
    host_world world(2, {shared});
    pull_cables(world);
    world.forwards = true;
    expect_usual_close(world);
}

TEST(relayed_services, leave_as_usual_from_a_node_with_guests) {
    host_world world(2, {shared});
    world.lans[0].has_guest = true;
    pull_cables(world);
    expect_usual_close(world);
}

TEST(relayed_services, leave_two_seconds_after_the_proof_has_ended) {
    host_world world(2, {shared});
    pull_cables(world);
    world.run(30s);
    EXPECT_EQ(world.changes(), 0U);
    world.lans[0].relay_loss_percent = 100;
    expect_usual_close(world);
}

TEST(relayed_services, leave_when_the_address_of_the_node_is_withdrawn) {
    host_world world(2, {shared});
    pull_cables(world);
    world.run(30s);
    world.lans[0].withdraws_node = true;
    expect_usual_close(world);
}

TEST(relayed_services, stay_when_pacemaker_stops_a_virtual_ip) {
    host_world world(2, {shared});
    pull_cables(world);
    world.run(30s);
    world.lans[0].withdraws_service = true;
    world.run(60s);
    EXPECT_EQ(world.changes(), 0U);
}

TEST(relayed_services, leave_if_the_relay_works_only_now_and_then) {
    for (const milliseconds gap : {1300ms, 2000ms}) {
        SCOPED_TRACE(gap.count());
        host_world world(2, {shared});
        pull_cables(world);
        for (int round = 0; round < 20; ++round) {
            world.lans[0].relay_loss_percent = 0;
            world.run(2s);
            ASSERT_TRUE(round > 1 || world.reach().has(1, 2)) << "one such gap moves nothing";
            world.lans[0].relay_loss_percent = 100;
            world.run(gap);
        }
        world.lans[0].relay_loss_percent = 0;
        expect_usual_close(world);
    }
}

// In a whole world, the node stays out without this rule too.
TEST(arrival_policy, begins_its_wait_when_it_hears_the_others) {
    paths::arrival_policy policy;
    for (milliseconds now = 100ms; now <= 20s; now += 100ms) {
        policy.step({.may_close = true, .has_corosync = true, .hears_others = now > 10s}, now,
                    100ms);
        ASSERT_EQ(policy.is_arriving(), now < 10s + paths::arrival_policy::first_proof)
            << now.count();
    }
}

TEST(arrival_policy, waits_for_the_views_before_it_admits_a_new_node) {
    paths::arrival_policy policy;
    for (milliseconds now = 100ms; now <= 3s; now += 100ms) {
        policy.step({.may_close = true,
                     .needs_proof = true,
                     .has_corosync = true,
                     .hears_others = true,
                     .is_proven = true},
                    now, 100ms);
        ASSERT_EQ(policy.is_arriving(), now < paths::arrival_policy::first_proof) << now.count();
    }
}

TEST(relayed_services, stay_without_proof_while_corosync_has_its_own_network) {
    host_world world(2, {{true}, of_clients});
    pull_cables(world);
    world.lans[0].nics.clear();
    world.lans[1].relay_loss_percent = 100;
    world.run(60s);
    EXPECT_EQ(world.changes(), 0U);
}

TEST(relayed_services, that_the_owner_wants_moved_stay_while_no_relay_is_needed) {
    host_world world(2, {{true}, of_clients});
    pull_cables(world, config::service_rule::move);
    world.lans[1].nics.clear();
    world.run(60s);
    EXPECT_EQ(world.changes(), 0U);
}

TEST(relayed_services, leave_if_the_owner_wants_them_moved) {
    host_world world(2, {shared});
    pull_cables(world, config::service_rule::move);
    expect_usual_close(world);
}

}  // namespace
}  // namespace diskhb::paths_sim::relay_tests
