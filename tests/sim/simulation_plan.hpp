// SPDX-License-Identifier: BSD-3-Clause
// What a seed decides before the simulation starts.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "diskhb/node.hpp"
#include "simulation.hpp"
#include "support/sim_device.hpp"

namespace diskhb::sim {

struct plan {
    std::uint64_t nodes = 0;
    std::uint64_t fault_ns = 0;  // length of the first phase, in which faults occur
    std::uint64_t ttl_ns = 0;
    std::uint64_t timeout_ns = 0;
    std::uint64_t beat_ns = 0;
    std::uint64_t slow_ns = 0;
    std::uint64_t send_every_ns = 0;
    std::uint64_t trouble_every_ns = 0;
    std::array<double, test::sim_fault_count> io_rates{};
    std::vector<fault> troubles;  // the faults that affect whole nodes or the volume
    bool clocks_differ = false;
    bool numbers_wrap = false;
    bool has_streams = false;
    sealing seal;
    node_options options;
};

enum class fault_choice { all, standstills, none };

plan draw_plan(test::sim_random& random, fault_choice faults, sealing seal = {});

plan with_streams(plan drawn);

// Maximum age at which a datagram may be delivered. It exceeds the TTL, because the computed age
// bound can be too low (log/age_bound.hpp), for two reasons. If a device becomes slow and stays
// slow, the bound is too low by the increase in latency, because the computed delay decays to allow
// for clock rates that differ by up to 2 %. If a device returns old blocks (here up to two writes
// old), the bound is too low by the time for which the new block was not visible. An intruder can
// delay blocks at will, so only the bound by the echo holds beside it.
std::uint64_t age_ns_most(const plan& drawn);

// The plan as text.
std::string describe(const plan& drawn);

}  // namespace diskhb::sim
