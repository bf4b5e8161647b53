// SPDX-License-Identifier: BSD-3-Clause
// Runs the simulation with many seeds, in parts that CTest can run in parallel.
#include <gtest/gtest.h>

#include <algorithm>

#include "seeds.hpp"
#include "simulation.hpp"

namespace diskhb::sim {
namespace {

std::uint64_t seeds() { return seeds_of(150, 2400); }

class simulation_part : public testing::TestWithParam<std::uint64_t> {};

TEST_P(simulation_part, delivers_nothing_wrong_and_recovers) {
    const std::uint64_t first = 1 + GetParam() * 1'000'000;
    outcome total;
    for (std::uint64_t seed = first; seed < first + seeds(); ++seed) {
        const outcome one = simulate(seed);
        for (const auto& violation : one.violations) {
            ADD_FAILURE() << violation << "\nto see it again: diskhb_sim --seed " << seed;
        }
        total.add(one);
    }
    EXPECT_GT(total.datagrams_delivered, 0U);
    EXPECT_GT(total.messages_delivered, 0U);
    if (seeds() < 100) {
        return;  // not every fault occurs in these few seeds
    }
    EXPECT_GT(total.datagrams_delivered, 500 * seeds());
    EXPECT_GT(total.messages_delivered, 100 * seeds());
    for (std::size_t which = 0; which < fault_count; ++which) {
        EXPECT_GT(total.faults[which], 0U) << fault_name(static_cast<fault>(which));
    }
    for (const fault each : {fault::standstill, fault::clock_jump, fault::node_list,
                             fault::old_block, fault::volume_formatted, fault::volume_replaced}) {
        EXPECT_GE(3 * total.drawn[static_cast<std::size_t>(each)], seeds()) << fault_name(each);
    }
}

INSTANTIATE_TEST_SUITE_P(seeds, simulation_part,
                         testing::Values(0, 1, 2, 3, first_stream_seed / 1'000'000));

// A jump of the writer's clock hides a slow read; the reader is paused before its first echo.
TEST(simulation, delivers_no_old_frame_in_two_rare_stories) {
    for (const std::uint64_t seed : {4123U, 9654U}) {
        EXPECT_EQ(simulate(seed).violations, std::vector<std::string>()) << seed;
    }
}

TEST(simulation, loses_no_datagram_without_faults) {
    for (std::uint64_t seed = 1; seed <= std::min<std::uint64_t>(100, seeds()); ++seed) {
        const outcome one = simulate_health(seed);
        for (const auto& violation : one.violations) {
            ADD_FAILURE() << "seed " << seed << ": " << violation;
        }
    }
}

TEST(simulation, delivers_no_expired_frame_if_peers_reveal_a_clock_standstill) {
    outcome total;
    for (std::uint64_t seed = 1; seed <= std::min<std::uint64_t>(100, seeds()); ++seed) {
        const outcome one = simulate_standstills(seed);
        for (const auto& violation : one.violations) {
            ADD_FAILURE() << "seed " << seed << ": " << violation;
        }
        total.add(one);
    }
    EXPECT_GT(total.faults[static_cast<std::size_t>(fault::standstill)], 0U);
    EXPECT_EQ(total.excused.first_read, 0U);
    EXPECT_EQ(total.excused.in_flight, 0U);
}

outcome simulate_seeds(sealing seal) {
    outcome total;
    for (std::uint64_t seed = 1; seed <= seeds_of(20, 600); ++seed) {
        outcome one = simulate(seed, seal);
        for (auto& violation : one.violations) {
            violation += " (seed " + std::to_string(seed) + ")";
        }
        total.add(one);
    }
    return total;
}

TEST(sealed_simulation, delivers_nothing_wrong_and_recovers) {
    const outcome total = simulate_seeds({.is_sealed = true});
    EXPECT_EQ(total.violations, std::vector<std::string>());
    EXPECT_GT(total.datagrams_delivered, 0U);
    EXPECT_GT(total.messages_delivered, 0U);
}

TEST(sealed_simulation, loses_no_datagram_without_faults) {
    for (std::uint64_t seed = 1; seed <= seeds_of(10, 100); ++seed) {
        EXPECT_EQ(simulate_health(seed, {.is_sealed = true}).violations, std::vector<std::string>())
            << "seed " << seed;
    }
}

TEST(sealed_simulation, delivers_nothing_wrong_beside_an_intruder_and_recovers) {
    const outcome total = simulate_seeds({.is_sealed = true, .has_intruder = true});
    EXPECT_EQ(total.violations, std::vector<std::string>());
    EXPECT_GT(total.datagrams_delivered, 0U);
    if (seeds_of(20, 600) >= 20) {
        EXPECT_EQ(std::ranges::count(total.intrusions, 0U), 0);
    }
}

TEST(sealed_simulation, has_an_intruder_that_gets_through_without_the_seal) {
    const auto is_forgery = [](const std::string& each) { return each.starts_with("damaged"); };
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        if (std::ranges::any_of(simulate(seed, {.has_intruder = true}).violations, is_forgery)) {
            return;
        }
    }
    ADD_FAILURE() << "no forged frame was delivered";
}

TEST(simulation, is_deterministic_for_a_given_seed) {
    for (std::uint64_t seed = 1; seed <= std::min<std::uint64_t>(10, seeds()); ++seed) {
        const auto first = simulate(seed);
        const auto again = simulate(seed);
        EXPECT_EQ(first.trace_hash, again.trace_hash) << seed;
        EXPECT_EQ(first.datagrams_delivered, again.datagrams_delivered) << seed;
        EXPECT_EQ(first.faults, again.faults) << seed;
    }
    EXPECT_NE(simulate(1).trace_hash, simulate(2).trace_hash);
}

}  // namespace
}  // namespace diskhb::sim
