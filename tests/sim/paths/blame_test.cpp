// SPDX-License-Identifier: BSD-3-Clause
// Whose network has failed.
#include <gtest/gtest.h>

#include "path_world.hpp"

namespace diskhb::paths_sim {
namespace {

using enum notes::port_state;
using ids = std::set<unsigned>;

class blamed_pair : public testing::Test {
  protected:
    void SetUp() override { world_.run(10s); }
    void pull(unsigned node, milliseconds duration) {
        world_.network = {};
        world_.ports = {{node, no_carrier}};
        world_.run(duration);
    }
    void plug(milliseconds duration) {
        world_.network = graph::whole(2);
        world_.ports.clear();
        world_.run(duration);
    }

    path_world world_{2};
};

ids marked_of_halves(notes::port_state first, notes::port_state second, const ids& unread) {
    path_world halves(4);
    halves.without_report = unread;
    halves.network = graph(0b100001);
    halves.ports = {{1, first}, {2, first}, {3, second}, {4, second}};
    halves.run(3s);
    return halves.marked();
}

// Beside a node without a report, silence counts only against an answer.
TEST(blame, never_marks_all_nodes_and_needs_positive_evidence) {
    for (const ids& unread : {ids(), ids{1}, ids({3, 4})}) {
        const auto is_worse = [&](auto one, auto other) {
            const bool is_heard = other == gateway_answers || (other == unknown && unread.empty());
            return one == no_carrier ? other != one : one == gateway_lost && is_heard;
        };
        for (const auto first : {unknown, no_carrier, gateway_lost, gateway_answers}) {
            for (const auto second : {unknown, no_carrier, gateway_lost, gateway_answers}) {
                EXPECT_EQ(marked_of_halves(first, second, unread),
                          is_worse(first, second)   ? ids({1, 2})
                          : is_worse(second, first) ? ids({3, 4})
                                                    : ids());
            }
        }
    }
}

TEST(blame, takes_no_evidence_from_a_view_that_has_grown_old) {
    path_world world(3);
    world.run(10s);
    world.ring.set_all_of(3, 3, false);
    world.network.set_all_of(3, 3, false);
    world.run(3s);
    EXPECT_EQ(world.marked(), ids{});
}

TEST(blame, marks_a_node_that_boots_behind_a_dead_port) {
    path_world world(2);
    world.old = {2};
    world.run(1s);
    world.network = {};
    world.old = {};
    world.run(3s);
    EXPECT_EQ(world.marked(), ids{2});
}

TEST(blame, marks_the_smaller_side_but_not_for_a_drill) {
    path_world world(3);
    world.network.set_all_of(1, 3, false);
    world.is_drill = true;
    world.run(60s);
    EXPECT_EQ(world.marked(), ids());
    EXPECT_EQ(world.changes(), 0U);
    world.is_drill = false;
    world.run(2s);
    EXPECT_EQ(world.marked(), ids{1});
}

TEST(blame, marks_a_faulty_port_only_for_heavy_loss_that_lasts) {
    constexpr milliseconds given_up = path_world::token * 11 / 5;
    path_world world(3);
    world.faulty = {{1, 2}, {2, 1}, {1, 3}, {3, 1}};
    for (int round = 0; round < 5; ++round) {
        world.lossy.clear();
        world.run(5s);
        world.lossy = world.faulty;
        world.run(given_up);
        ASSERT_EQ(world.marked(), ids());
    }
    world.run(2200ms);
    EXPECT_EQ(world.marked(), ids{1});
}

TEST_F(blamed_pair, ignores_a_blink_and_a_gateway_beside_a_working_network) {
    pull(1, 1900ms);
    plug(1s);
    world_.ports = {{1, gateway_lost}, {2, gateway_answers}};
    world_.run(10s);
    EXPECT_EQ(world_.marked(), ids());
}

TEST_F(blamed_pair, keeps_the_mark_while_a_port_flaps_and_longer_each_time) {
    for (const milliseconds term : {30s, 60s, 120s}) {
        pull(1, 2s);
        for (int round = 0; round < 3; ++round) {
            plug(term - 1s);
            ASSERT_EQ(world_.marked(), ids{1});
            pull(1, 500ms);
        }
        plug(term + 100ms);  // the view of the other node comes a step later
        ASSERT_EQ(world_.marked(), ids());
    }
}

TEST_F(blamed_pair, drops_a_former_mark_when_the_other_node_is_worse_off) {
    pull(1, 5s);
    plug(5s);
    pull(2, 2200ms);
    EXPECT_EQ(world_.marked(), ids{2});
}

TEST_F(blamed_pair, keeps_the_mark_although_diskhbd_restarts) {
    for (const unsigned node : {1U, 2U}) {
        pull(node, 10s);
        world_.restart(node);
        world_.run(100ms);
        EXPECT_EQ(world_.marked(), ids{node});
        plug(60s);
    }
}

}  // namespace
}  // namespace diskhb::paths_sim
