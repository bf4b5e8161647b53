// SPDX-License-Identifier: BSD-3-Clause
// Keeps the record of one node with the product's own code: the finder and the list of diskhbd, the
// book of diskhb-watch, and the episodes of diskhb-attributes. It stands in for the services around
// them.
#pragma once

#include "../daemon.hpp"
#include "plugin/history/episode_book.hpp"
#include "plugin/pacemaker/policy/action_episodes.hpp"
#include "plugin/pacemaker/policy/stop_episodes.hpp"
#include "plugin/paths/episode/episode_finder.hpp"
#include "plugin/paths/episode/episode_list.hpp"

namespace diskhb::situations {

inline constexpr std::int64_t first_fault_ms = 1'800'000'000'000;
constexpr std::int64_t unix_ms_of(time when) { return first_fault_ms + when.count(); }
constexpr time time_of(std::int64_t unix_ms) { return time(unix_ms - first_fault_ms); }

class recorder {
  public:
    explicit recorder(unsigned node) : node_(node) {}

    // Call after each tick. `all` has the recorder of each node.
    void step(const daemon_surroundings& around, std::span<const recorder> all);

    control::node_record record(const history::record_span& span, time now) const;
    // The nodes for which this one answers on the network.
    node_set relayed() const { return relayed_; }

  private:
    struct diskhbd {
        std::uint64_t incarnation = 0;
        paths::episode_list list{std::to_string(incarnation)};
        paths::episode_finder finder{};
        statistics ring{};
        time read_at{0};           // the volume
        std::string generation{};  // that the watch has
    };
    struct pacemaker {
        diskhb::pacemaker::action_episodes fencings;
        diskhb::pacemaker::stop_episodes stops{};
        // Of stage::fencings, those whose request and whose result its fencer knows.
        std::set<std::size_t> requests{}, results{};
        std::vector<diskhb::pacemaker::last_action> actions{};
        std::vector<control::episode> sent{};
    };

    void follow_power(const daemon_surroundings& around);
    void follow_fencer(const daemon_surroundings& around, std::span<const recorder> all);
    void follow_services(const daemon_surroundings& around);
    void send_actions(time now);
    void find(const daemon_surroundings& around, std::span<const recorder> all);
    void read_ring(const simulated_daemon& own, std::span<const recorder> all);
    std::vector<control::relayed_port_status> relayed_ports(const simulated_daemon& own);

    unsigned node_;
    std::optional<diskhbd> diskhbd_;
    std::optional<pacemaker> pacemaker_;
    history::episode_book book_{{"first", 0}};
    bool is_off_ = false;
    bool has_said_farewell_ = false;  // on the volume
    node_set relayed_ = 0;
};

}  // namespace diskhb::situations
