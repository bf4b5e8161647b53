// SPDX-License-Identifier: BSD-3-Clause
// One run of the simulation: nodes on one volume, their faults, and the checks.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "foreign_volume.hpp"
#include "simulation.hpp"
#include "simulation_plan.hpp"
#include "support/sim_random.hpp"

namespace diskhb::sim {

class simulation {
  public:
    simulation(std::uint64_t seed, fault_choice faults, sealing seal = {});
    outcome run();
    outcome run_healthy();
    outcome run_standstills();

  private:
    static constexpr std::uint64_t us = 1000;
    static constexpr std::uint64_t ms = 1000 * us;
    static constexpr std::uint64_t second = 1000 * ms;

    struct client {
        std::uint64_t next_ns = 0;
        std::uint64_t takes_after_ns = 0;  // receives no messages before this time
    };

    void set_rates(test::sim_port& port) const;
    std::vector<std::uint32_t> peers_of(std::uint32_t id) const;
    node_plan plan_of(std::uint32_t id);
    // Runs all events that are due, then advances the clock to the next one, or to end_ns.
    void advance(std::uint64_t end_ns);
    void step_all();
    void act(std::size_t index);
    void send_something(virtual_node& from);
    std::size_t draw_size();
    void add_intruder();
    void forge(format::slot_index slot, std::span<std::byte> block, const format::sealer& as);
    void make_trouble();
    void befall(fault which, virtual_node& target);
    void befall_time_or_place(fault which, virtual_node& target);
    void stand_still(virtual_node& target);
    void rest_others();
    void end_faults();
    bool all_whole() const;
    void find_together();
    void exchange();
    bool exchange_round(std::vector<std::uint64_t>& datagrams,
                        std::vector<std::uint64_t>& messages);
    void check_rules();
    outcome finish(std::uint64_t begin_ns);
    void count(fault which, std::uint64_t times = 1) {
        outcome_.faults[static_cast<std::size_t>(which)] += times;
    }

    test::sim_random random_;
    plan plan_;
    test::sim_ring ring_;
    oracle judge_;
    std::optional<test::sim_intruder> intruder_;
    std::uint64_t next_intrusion_ns_ = test::sim_never_ns;
    std::vector<std::unique_ptr<virtual_node>> nodes_;
    std::vector<client> clients_;
    std::vector<std::uint64_t> restarts_ns_;  // by node; when a stopped node restarts
    std::vector<std::uint64_t> heals_ns_;     // by node; when its access to the volume recovers
    foreign_volume foreign_;
    std::uint64_t put_back_ns_ = test::sim_never_ns;  // when the foreign volume is removed
    std::uint64_t next_trouble_ns_ = 0;
    std::uint64_t faults_end_ns_ = 0;
    int standstills_left_ = 3;
    // During a long pause of one node, the other nodes are frozen for most of the time, which saves
    // events.
    std::uint64_t rest_begins_ns_ = test::sim_never_ns;
    std::uint64_t rest_ends_ns_ = 0;
    std::vector<std::byte> snapshot_;
    bool is_healthy_ = false;
    bool faults_ended_ = false;
    outcome outcome_;
};

}  // namespace diskhb::sim
