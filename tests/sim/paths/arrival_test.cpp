// SPDX-License-Identifier: BSD-3-Clause
// With max_on_ring_s: whether the ring lets a node in that has no network.
#include <gtest/gtest.h>

#include "path_world.hpp"

namespace diskhb::paths_sim {
namespace {

// Two nodes have a tie-breaker. Node 1 has lost its cable.
class limited_world : public path_world {
  public:
    static constexpr milliseconds never = 5min;

    explicit limited_world(unsigned nodes) : path_world(nodes), count_(nodes) {
        for (unsigned id = 1; id <= nodes; ++id) {
            rules(id).on_ring_most = 20s;
        }
        if (nodes == 2) {
            votes = {2, 1, false};
            with_vote = {2};
            rules(1).arbiter = rules(2).arbiter = ringd::quorum_arbiter::disk;
        }
        run(30s);
        network.set_all_of(1, nodes, false);
        ports[1] = ringd::port_state::no_carrier;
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
            limited_world world(nodes);
            world.boot(1, delay);
            EXPECT_EQ(world.time_to_join(), world.never) << nodes;
            EXPECT_EQ(world.choice(2, 1).stands_back, stand_back::time_limit);
            world.network = graph::whole(nodes);
            world.run(200ms);
            world.network = {};
            EXPECT_EQ(world.time_to_join(), 0s) << "once it has had a network, it has the ring";
        }
    }
}

TEST(arrival, keeps_it_out_when_a_daemon_restarts) {
    for (const milliseconds after : {1s, 10s, 60s}) {
        limited_world world(3);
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
        limited_world world(nodes);
        ASSERT_EQ(world.time_to_join(), 0s);
        world.without_corosync = {1};
        world.run(400ms);
        world.without_corosync.clear();
        EXPECT_EQ(world.time_to_join(), world.never) << nodes;
    }
}

TEST(arrival, keeps_it_out_when_its_volume_comes_late) {
    limited_world world(3);
    world.ring.set_all_of(1, 3, false);
    world.boot(1);
    world.restart(2);  // or they would keep it out for its unsteady ring
    world.restart(3);
    world.run(60s);
    world.ring = graph::whole(3);
    EXPECT_EQ(world.time_to_join(), world.never);
}

TEST(arrival, admits_a_node_that_the_others_need) {
    for (const bool have_views : {true, false}) {
        limited_world world(3);
        world.network = {};
        world.are_notes_hidden = !have_views;
        world.boot(1);
        EXPECT_LE(world.time_to_join(), 3 * world.token + 1s);
    }
}

// Without a switch, the volume stalls for all nodes. A watchdog may be running by then.
TEST(arrival, does_not_hold_up_a_cluster_whose_volume_has_only_stalled) {
    for (const bool has_limit : {true, false}) {
        limited_world world(3);
        world.network = {};
        for (unsigned id = 1; id <= 3; ++id) {
            world.ports[id] = ringd::port_state::no_carrier;
            world.managers[id] = diskhb::rules::manager_state::proxmox;
            world.rules(id).services = ringd::service_rule::by_host;
            if (!has_limit) {
                world.rules(id).on_ring_most.reset();
            }
        }
        world.run(60s);
        ASSERT_EQ(world.time_to_join(), 0s) << has_limit;
        world.ring = {};
        world.run(30s);
        world.ring = graph::whole(3);
        EXPECT_LE(world.time_to_join().count(), 2500) << has_limit;
    }
}

TEST(arrival, keeps_out_a_node_whose_volume_has_stalled_while_the_others_went_on) {
    limited_world world(3);
    world.ring.set_all_of(1, 3, false);
    world.run(10s);
    world.restart(2);  // or they would keep it out for its unsteady ring
    world.restart(3);
    world.run(10s);
    world.ring = graph::whole(3);
    EXPECT_EQ(world.time_to_join(), world.never);
}

TEST(arrival, admits_the_better_one_of_two_nodes) {
    limited_world world(2);
    world.ports = {{2, ringd::port_state::no_carrier}};
    world.boot(1);
    EXPECT_LE(world.time_to_join(), 3 * world.token + 1s);
}

TEST(arrival, holds_up_neither_a_member_nor_a_node_without_a_limit) {
    limited_world world(3);
    world.restart(1, false);
    world.run(100ms);
    EXPECT_EQ(world.time_to_join(), 0s);
    world.rules(1).on_ring_most.reset();
    world.boot(1);
    EXPECT_EQ(world.time_to_join(), 0s);
}

TEST(arrival, raises_no_alarm_for_a_boot_with_a_network) {
    limited_world world(3);
    world.boot(1);
    world.run(4s);
    world.network = graph::whole(3);
    world.run(60s);
    EXPECT_EQ(world.changes(), 0U);
}

}  // namespace
}  // namespace diskhb::paths_sim
