// SPDX-License-Identifier: BSD-3-Clause
// When a node is marked as cut off.
#include <gtest/gtest.h>

#include "service_world.hpp"

namespace diskhb::paths_sim::mark_tests {
namespace {

using notes::port_state;
constexpr milliseconds wait = service_world::wait;
constexpr milliseconds token = service_world::token;

void expect_nothing_for(service_world& world, milliseconds duration) {
    for (const auto end = world.now() + duration; world.now() < end;) {
        world.run(100ms);
        ASSERT_EQ(world.marked(), id_set());
    }
    EXPECT_EQ(world.changes(), 0U);
}

TEST(mark, begins_when_corosync_would_have_lost_the_node) {
    for (const unsigned nodes : {2U, 3U, 5U}) {
        for (const auto port : {port_state::no_carrier, port_state::gateway_lost}) {
            service_world world(nodes);
            world.pull(1, port);
            expect_nothing_for(world, wait - 200ms);
            world.run(500ms);
            EXPECT_EQ(world.marked(), id_set{1});
            world.run(60s);
            world.plug(1);
            world.run(29s);
            EXPECT_EQ(world.marked(), id_set{1});
            world.run(2s);
            expect_nothing_for(world, 1s);
        }
    }
}

TEST(mark, begins_as_soon_for_a_lossy_link_that_knet_has_given_up) {
    service_world world(3);
    world.without_link = {1};
    world.lossy = {{1, 2}, {2, 1}, {1, 3}, {3, 1}};
    expect_nothing_for(world, wait - 200ms);
    world.run(500ms);
    EXPECT_EQ(world.marked(), id_set{1});
}

TEST(mark, ignores_short_outages_and_a_drill) {
    service_world world(3);
    for (int round = 0; round < 5; ++round) {
        world.pull(1);
        expect_nothing_for(world, token);
        world.plug(1);
        expect_nothing_for(world, 3s);
    }
    world.is_drill = true;
    world.pull(1, port_state::gateway_answers);
    expect_nothing_for(world, 60s);
}

TEST(mark, ignores_a_switch_whose_ports_return_one_by_one) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        for (unsigned id = 1; id <= nodes; ++id) {
            world.pull(id);
        }
        world.run(30s);
        for (unsigned id = 1; id <= nodes; ++id) {
            world.plug(id);
            expect_nothing_for(world, wait - 1s);
        }
    }
}

TEST(mark, spares_a_majority_whatever_its_gateway_does) {
    service_world world(3);
    world.pull(1, port_state::gateway_answers);
    world.ports[2] = world.ports[3] = port_state::gateway_lost;
    world.run(60s);
    EXPECT_EQ(world.marked(), id_set{1});
}

TEST(mark, spares_a_node_without_a_carrier_whose_probes_are_answered) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        world.ports[1] = port_state::no_carrier;
        expect_nothing_for(world, 60s);
    }
}

}  // namespace
}  // namespace diskhb::paths_sim::mark_tests
