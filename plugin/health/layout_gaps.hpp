// SPDX-License-Identifier: BSD-3-Clause
// The one comparison of a layout with what a node has. The set-up turns the gaps into steps, and
// the status into findings. Pure functions; thread-safe.
#pragma once

#include <functional>

#include "control/ring_status.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/health/cluster_picture.hpp"
#include "plugin/health/layout.hpp"

namespace diskhb::health {

// `starting`: it has never had its volume, and takes any that is the cluster's.
enum class ring_condition { starting, working, stalled, lost };

// A ring as diskhbd runs it.
struct served_ring {
    ring_layout ring;
    ring_condition condition = ring_condition::working;
    std::map<std::string, std::string> uuids{};        // of the receive volumes, by path
    std::map<std::uint32_t, std::string> addresses{};  // by node id
};

struct running_state {
    std::optional<std::set<unsigned>> links;  // of Corosync; unset if it is not responding
    std::map<unsigned, served_ring> rings;    // by link; none if diskhbd is not responding
    bool has_relay = false;
    std::optional<std::string> service_rule;  // unset if diskhbd does not tell
};
running_state running_in(const std::optional<control::ring_daemon_status>& status,
                         const std::optional<corosync::link_report>& links);

struct node_state {
    layout written;  // by diskhb.toml and corosync.conf, with the units that are on
    std::set<unsigned> written_links;
    node_set nodes;  // of corosync.conf
    std::uint32_t own_id = 0;
    running_state running;
    answer counts_device = answer::unknown;  // the running Corosync
    std::optional<quorum_layout> voting;     // the running diskhb-quorumd
    bool is_device_unfit = false;            // it cannot become the wanted one in place
};
node_state state_of(const cli::host_config& config, const corosync::corosync_conf& conf,
                    const cluster_picture& cluster, running_state running);

// `unwritten`: a file lacks it. `unloaded`: the program that runs does.
enum class gap_kind {
    ring_surplus,
    device_surplus,
    table_surplus,
    ring_unwritten,
    node_unplaced,  // diskhb.toml has it at neither site
    sites_unwritten,
    table_unwritten,
    link_unwritten,
    link_unloaded,
    device_unwritten,
    device_unloaded,
    ring_unloaded,
    ring_moved,  // diskhbd has other paths for it
    ring_stale,  // the path no longer leads to the volume that diskhbd has opened
    ring_left,   // diskhbd has a ring too many
    sites_unloaded,
    relay_differs,
    rule_unloaded,
    vote_differs,  // diskhb-quorumd has other volumes, or another mode
    unit_off,
};

struct gap {
    gap_kind kind = gap_kind::unit_off;
    unsigned link = 0;
    std::string unit{};
    // For the texts of the status.
    std::string in_force{};
    std::string wanted{};
};

struct gap_list {
    std::vector<gap> all;

    bool has(gap_kind kind) const { return std::ranges::contains(all, kind, &gap::kind); }
    std::vector<unsigned> links(gap_kind kind) const;
    bool lacks(const std::string& unit) const {
        return std::ranges::contains(all, unit, &gap::unit);
    }
};

// Whether two paths lead to one volume.
using same_place = std::function<bool(const std::string&, const std::string&)>;

gap_list compare(const layout& wanted, const node_state& has,
                 const same_place& is_same = std::equal_to<>());

}  // namespace diskhb::health
