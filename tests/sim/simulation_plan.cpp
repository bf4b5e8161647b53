// SPDX-License-Identifier: BSD-3-Clause
#include "simulation_plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "support/sim_random.hpp"

namespace diskhb::sim {
namespace {

using std::chrono::nanoseconds;
constexpr std::uint64_t us = 1000;
constexpr std::uint64_t ms = 1000 * us;
constexpr std::uint64_t second = 1000 * ms;

void draw_settings(plan& made, test::sim_random& random) {
    made.nodes = random.chance(0.7) ? random.between(2, 4) : random.between(5, 8);
    made.fault_ns = random.between(2, 5) * second;
    made.ttl_ns = random.between(50, 300) * ms;
    made.beat_ns = random.between(20, 100) * ms;
    made.timeout_ns = std::max(made.beat_ns * random.between(4, 8), 200 * ms);
    made.send_every_ns = random.between(2, 30) * ms;
    made.options.ttl = nanoseconds(made.ttl_ns);
    made.options.beat_interval = nanoseconds(made.beat_ns);
    made.options.peer_timeout = nanoseconds(made.timeout_ns);
    made.options.poll_idle = nanoseconds(std::min(random.between(2, 20) * ms, made.timeout_ns / 8));
    made.options.poll_hot = nanoseconds(random.between(100, 500) * us);
    made.options.hot_time = nanoseconds(random.between(1, 3) * ms);
    made.options.flush_when_idle = random.chance(0.8);
    made.options.fill_bytes = random.between(1000, 60'000);
    made.options.flush_deadline = nanoseconds(random.between(1, 10) * ms);
    made.options.queue_bytes = 300 * 1024;
    made.options.batch_bytes = random.chance(0.5) ? 1 << 20 : 90 * 1024;
    made.options.message_window_bytes = 96 * 1024;
}

void draw_faults(plan& made, test::sim_random& random) {
    made.slow_ns = random.between(1, random.chance(0.2) ? 3000 : 100) * ms;
    // From one in 10,000 to one in 50 I/Os, evenly on a logarithmic scale.
    constexpr std::array<double, 8> rates = {1e-4, 2e-4, 5e-4, 1e-3, 2e-3, 5e-3, 1e-2, 2e-2};
    for (double& rate : made.io_rates) {
        rate = random.chance(0.4) ? rates.at(random.below(rates.size())) : 0;
    }
    for (const fault each :
         {fault::crash, fault::farewell, fault::freeze, fault::rollback, fault::port_hang,
          fault::volume_loss, fault::standstill, fault::clock_jump, fault::node_list,
          fault::old_block, fault::volume_formatted, fault::volume_replaced}) {
        if (random.chance(0.4)) {
            made.troubles.push_back(each);
        }
    }
    made.trouble_every_ns = random.between(50, 1000) * ms;
    made.clocks_differ = random.chance(0.7);
    made.numbers_wrap = random.chance(0.3);
}

void draw_spare_polling(plan& made, test::sim_random& random) {
    if (random.chance(0.4)) {
        made.options.poll_spare = poll_spare_max(made.options);
        made.options.work_time = nanoseconds(random.between(1, 50) * ms);
        made.options.classify = [](auto payload) {
            constexpr std::array roles = {datagram_role::filler, datagram_role::leading,
                                          datagram_role::keepalive_or_leading,
                                          datagram_role::other};
            return payload.size() < 400 ? datagram_role::keepalive
                                        : roles.at(payload.size() % roles.size());
        };
    }
}

// The timers that diskhbd derives from the TTL, and packets as rare as knet's pings.
void draw_spare_ring(plan& made, test::sim_random& random) {
    made.ttl_ns = random.between(50, 250) * ms;
    made.beat_ns = std::min(made.ttl_ns / 2, 100 * ms);
    made.timeout_ns = second;
    made.send_every_ns = random.between(100, 400) * ms;
    made.options.ttl = nanoseconds(made.ttl_ns);
    made.options.beat_interval = nanoseconds(made.beat_ns);
    made.options.peer_timeout = nanoseconds(made.timeout_ns);
    made.options.poll_idle = nanoseconds(2 * ms);
    made.options.poll_spare = poll_spare_max(made.options);
    made.options.work_time = nanoseconds(2 * second);
    made.options.flush_when_idle = true;
}

// Without faults, only a budget that the traffic cannot use up: no frame may then expire.
void draw_budget(plan& made, test::sim_random& random, fault_choice faults) {
    if (made.options.classify && random.chance(0.7)) {
        const bool is_tight = faults == fault_choice::all && random.chance(0.5);
        made.options.max_iops =
            is_tight ? static_cast<std::uint32_t>(random.between(200, 2000)) : 20'000;
        made.options.hot_time = {};
        made.options.poll_slowest = made.options.poll_spare;
    }
}

}  // namespace

plan draw_plan(test::sim_random& random, fault_choice faults, sealing seal) {
    plan made;
    draw_settings(made, random);
    draw_faults(made, random);
    draw_spare_polling(made, random);
    if (faults != fault_choice::all) {
        made.io_rates = {};
        made.troubles.clear();
        // Until a receiver has read blocks in quick succession, its estimate of a block's delay can
        // be wrong by one beat interval and one interval between reads. The TTL must be longer than
        // that, or nodes drop frames although nothing fails.
        const auto poll_ns = static_cast<std::uint64_t>(
            std::max(made.options.poll_idle, made.options.poll_spare).count());
        made.ttl_ns = std::max(made.ttl_ns, made.beat_ns * 11 / 10 + 3 * poll_ns + 20 * ms);
        made.options.ttl = nanoseconds(made.ttl_ns);
        if (faults == fault_choice::none && made.options.classify && random.chance(0.5)) {
            draw_spare_ring(made, random);
        }
    }
    draw_budget(made, random, faults);
    made.seal = seal;
    if (seal.has_intruder) {
        made.nodes = std::min<std::uint64_t>(made.nodes, 4);
        made.fault_ns += 3 * second;
        // Delayed blocks can hide a standstill from the node, and then no bound holds.
        std::erase(made.troubles, fault::standstill);
        made.troubles.push_back(fault::farewell);  // gives the intruder incarnations to replay
    }
    return made;
}

plan with_streams(plan drawn) {
    drawn.has_streams = true;
    drawn.options.batch_bytes = 90 * 1024;
    drawn.fault_ns /= 2;
    return drawn;
}

std::uint64_t age_ns_most(const plan& drawn) {
    if (drawn.seal.has_intruder) {
        return 2 * (drawn.ttl_ns + drawn.timeout_ns) * 26 / 25 + 10 * ms;
    }
    const double stale_rate = drawn.io_rates.at(static_cast<std::size_t>(test::sim_fault::stale));
    return drawn.ttl_ns + drawn.ttl_ns / 25 + 10 * ms + drawn.slow_ns +
           (stale_rate > 0 ? 2 * (drawn.beat_ns + drawn.slow_ns) : 0);
}

std::string describe(const plan& drawn) {
    return fmt::format(
        "{} nodes, TTL {} ms, beat {} ms, timeout {} ms, poll {} us, spare {} us, slow {} ms, "
        "gathers {} us, sends each {} ms, {} IOPS",
        drawn.nodes, drawn.ttl_ns / ms, drawn.beat_ns / ms, drawn.timeout_ns / ms,
        drawn.options.poll_idle.count() / 1000, drawn.options.poll_spare.count() / 1000,
        drawn.slow_ns / ms,
        drawn.options.flush_when_idle ? 0 : drawn.options.flush_deadline.count() / 1000,
        drawn.send_every_ns / ms, drawn.options.max_iops);
}

}  // namespace diskhb::sim
