// SPDX-License-Identifier: BSD-3-Clause
// Whether the ring lets a node in that has no network.
#include <gtest/gtest.h>

#include "path_world.hpp"

namespace diskhb::paths_sim {
namespace {

// Two nodes have a tie-breaker. Node 1 has just lost its only cable.
class split_world : public path_world {
  public:
    static constexpr milliseconds never = 5min;

    explicit split_world(unsigned nodes) : path_world(nodes), count_(nodes) {
        use(config::service_rule::close);
        if (nodes == 2) {
            votes = {2, 1, false};
            with_vote = {2};
            rules(1).arbiter = rules(2).arbiter = config::quorum_arbiter::disk;
        }
        run(30s);
        network.set_all_of(1, nodes, false);
        ports[1] = notes::port_state::no_carrier;
        run(300ms);
    }

    // Its clients turn out to have another network, so it is a member again.
    void prove() {
        for (unsigned id = 1; id <= count_; ++id) {
            hosts[id].serves_nodes_alone = true;
        }
        run(1s);
    }

    milliseconds time_to_join() {
        milliseconds waited{0};
        for (; waited < never && reach().reached_by(1, count_) == 1; waited += 100ms) {
            run(100ms);
        }
        return waited;
    }

  private:
    unsigned count_;
};

TEST(arrival, keeps_out_a_node_that_boots_without_its_network) {
    for (const unsigned nodes : {2U, 3U, 5U}) {
        for (const milliseconds delay : {100ms, 2000ms, 60'000ms}) {
            split_world world(nodes);
            world.boot(1, delay);
            EXPECT_EQ(world.time_to_join(), world.never) << nodes;
            world.network = graph::whole(nodes);
            world.run(200ms);
            EXPECT_FALSE(world.decision(1).closes_ring_to(2)) << "a network gives it the ring";
        }
    }
}

TEST(arrival, keeps_it_out_when_a_daemon_restarts) {
    for (const milliseconds after : {1s, 10s, 60s}) {
        split_world world(3);
        world.boot(1);
        world.run(after);
        world.restart(1);
        world.run(100ms);
        EXPECT_EQ(world.time_to_join(), world.never);
        world.without_corosync = {1};
        world.run(after);
        world.without_corosync.clear();
        EXPECT_EQ(world.time_to_join(), world.never);
    }
}

TEST(arrival, keeps_out_a_member_whose_corosync_restarts_at_once) {
    for (const unsigned nodes : {2U, 3U}) {
        split_world world(nodes);
        world.prove();
        ASSERT_EQ(world.time_to_join(), 0s);
        world.without_corosync = {1};
        world.run(400ms);
        world.without_corosync.clear();
        EXPECT_GE(world.time_to_join(), paths::arrival_policy::first_proof) << nodes;
    }
}

TEST(arrival, keeps_it_out_when_its_volume_comes_late) {
    split_world world(3);
    world.ring.set_all_of(1, 3, false);
    world.boot(1);
    world.restart(2);  // or they would keep it out for its unsteady ring
    world.restart(3);
    world.run(60s);
    world.ring = graph::whole(3);
    EXPECT_EQ(world.time_to_join(), world.never);
}

TEST(arrival, admits_a_node_that_the_others_need) {
    split_world world(3);
    world.network = {};
    world.boot(1);
    EXPECT_LE(world.time_to_join().count(), 2500);
}

TEST(arrival, admits_a_host_of_proxmox_without_ha_guests) {
    split_world world(3);
    world.proxmox = config::proxmox_state::idle;
    world.boot(1);
    EXPECT_LE(world.time_to_join().count(), 2500);
}

// Without a switch, the volume stalls for all nodes. A watchdog may be running by then.
TEST(arrival, does_not_hold_up_a_cluster_whose_volume_has_only_stalled) {
    split_world world(3);
    world.network = {};
    world.proxmox = config::proxmox_state::with_ha_guests;
    for (unsigned id = 1; id <= 3; ++id) {
        world.ports[id] = notes::port_state::no_carrier;
    }
    world.run(60s);
    ASSERT_EQ(world.time_to_join(), 0s);
    world.ring = {};
    world.run(30s);
    world.ring = graph::whole(3);
    EXPECT_LE(world.time_to_join().count(), 2500);
}

TEST(arrival, keeps_out_a_node_whose_volume_has_stalled_while_the_others_went_on) {
    split_world world(3);
    world.ring.set_all_of(1, 3, false);
    world.run(10s);
    world.restart(2);  // or they would keep it out for its unsteady ring
    world.restart(3);
    world.run(10s);
    world.ring = graph::whole(3);
    EXPECT_EQ(world.time_to_join(), world.never);
}

TEST(arrival, holds_up_neither_a_member_nor_a_node_whose_services_stay) {
    split_world world(3);
    world.prove();
    world.restart(1, false);
    world.run(200ms);  // a step without a view is one without a proof
    EXPECT_EQ(world.time_to_join(), 0s);
    world.use(config::service_rule::stay);
    world.run(100ms);
    world.hosts.clear();
    world.boot(1);
    EXPECT_EQ(world.time_to_join(), 0s);
}

TEST(arrival, raises_no_alarm_for_a_boot_with_a_network) {
    split_world world(3);
    world.boot(1);
    world.run(4s);
    EXPECT_EQ(world.changes(), 0U);
    world.network = graph::whole(3);
    world.run(paths::path_policy::views_agree);  // for so long, no episode begins
    EXPECT_FALSE(world.stands_back(1, 2) || world.stands_back(1, 3));
    const unsigned changes = world.changes();
    world.run(60s);
    EXPECT_EQ(world.changes(), changes);
}

}  // namespace
}  // namespace diskhb::paths_sim
