// SPDX-License-Identifier: BSD-3-Clause
// Whatever network and ring connect, the choices settle, and Corosync is no worse off than with the
// network alone.
#include <gtest/gtest.h>

#include "path_world.hpp"
#include "sim/seeds.hpp"
#include "support/sim_random.hpp"

namespace diskhb::paths_sim {
namespace {

testing::AssertionResult has_settled_well(path_world& world, unsigned nodes, milliseconds step) {
    const auto failure = [&](const char* what) {
        return testing::AssertionFailure()
               << what << ": " << nodes << " nodes, network " << world.network.bits() << ", ring "
               << world.ring.bits() << ", reach " << world.reach().bits();
    };
    const unsigned changes = world.changes();
    world.run(3 * step, step);
    const graph reach = world.reach();
    if (world.changes() != changes) {
        return failure("the choices have not settled");
    }
    if (world.network.is_transitive(nodes) && !reach.is_transitive(nodes)) {
        return failure("the ring makes reachability partial");
    }
    // So whoever would be quorate without the ring still is.
    if ((world.network.bits() & ~reach.bits()) != 0) {
        return failure("two nodes have lost what the network gives them");
    }
    const unsigned whole = graph::whole(nodes).bits();
    if (world.ring.bits() == whole && reach.bits() != whole) {
        return failure("a whole ring does not join all nodes");
    }
    return testing::AssertionSuccess();
}

void try_graphs(unsigned nodes, bool tries_partial_networks) {
    const unsigned last = graph::whole(nodes).bits();
    for (unsigned network = 0; network <= last; ++network) {
        const bool is_tried = tries_partial_networks || graph(network).is_transitive(nodes);
        for (unsigned ring = 0; is_tried && ring <= last; ++ring) {
            path_world world(nodes);
            world.network = graph(network);
            world.ring = graph(ring);
            world.run(16s, 2s);
            ASSERT_TRUE(has_settled_well(world, nodes, 2s));
        }
    }
}

TEST(all_graphs, of_up_to_four_nodes) {
    for (const unsigned nodes : {2U, 3U, 4U}) {
        try_graphs(nodes, true);
    }
}

// With DISKHB_SOAK, also the million in which the network itself is partial.
TEST(all_graphs, of_five_nodes) { try_graphs(5, sim::seeds_of(0, 1) == 1); }

void change_at_random(path_world& world, unsigned nodes, test::sim_random& random) {
    const auto one = static_cast<unsigned>(random.between(1, nodes));
    const auto other = static_cast<unsigned>((one + random.below(nodes - 1)) % nodes + 1);
    switch (random.below(7)) {
        case 0:
            world.ring.set(one, other, random.chance(0.5));
            break;
        case 1:
        case 2:
            world.ring.set_all_of(one, nodes, random.chance(0.7));
            break;
        case 3:
            world.restart(one);
            break;
        case 4:
            random.chance(0.5) ? void(world.faulty.emplace(one, other)) : world.faulty.clear();
            break;
        default:
            do {
                world.network =
                    graph(static_cast<unsigned>(random.next()) & graph::whole(nodes).bits());
            } while (!world.network.is_transitive(nodes) && random.chance(0.98));
    }
}

TEST(random_changes, settle) {
    for (std::uint64_t seed = 0; seed < sim::seeds_of(300, 10000); ++seed) {
        test::sim_random random(seed);
        const auto nodes = static_cast<unsigned>(random.between(2, 5));
        path_world world(nodes);
        for (unsigned round = 0; round < 3; ++round) {
            for (std::uint64_t count = random.between(1, 8); count > 0; --count) {
                change_at_random(world, nodes, random);
                world.run(milliseconds(random.below(8000)));
            }
            world.run(20s);
            world.run(paths::path_policy::steady_most, 10s);
            world.run(1s);
            ASSERT_TRUE(has_settled_well(world, nodes, 100ms)) << ", seed " << seed;
        }
    }
}

}  // namespace
}  // namespace diskhb::paths_sim
