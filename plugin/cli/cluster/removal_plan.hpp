// SPDX-License-Identifier: BSD-3-Clause
// The steps that take agents, quorum device and rings out of a running cluster, and whether that is
// safe now. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "plugin/cli/cluster/setup_plan.hpp"

namespace diskhb::cli {

struct removal_facts {
    cluster_shell shell = cluster_shell::pcs;
    corosync::corosync_conf conf;
    std::string conf_text;
    std::string config_path;
    std::vector<unsigned> ring_links;     // from diskhb.toml
    std::vector<std::string> interfaces;  // the interfaces of the rings that exist on this host
    std::optional<conf_record> record;
    std::optional<running_corosync> running;  // nullopt if Corosync is not responding
    std::string cib;                          // Pacemaker's configuration; empty if unknown
    bool has_nft = false;
    bool keep_timers = false;  // do not use a record
    bool with_shim = false;    // the unit corosync-qdevice is installed
    bool is_in_maintenance = false;
};

// Throws setup_error: exit_config without a record, exit_unsafe if Pacemaker's configuration
// depends on an agent, or if Corosync would keep expecting the votes of the device.
setup_plan plan_removal(const removal_facts& input);

// Whether the running Corosync is known to have neither a ring nor our quorum device.
bool is_released(const removal_facts& input, const std::optional<running_corosync>& running);

struct dependence_facts {
    std::map<std::uint32_t, unsigned> member_votes;  // by node id
    unsigned quorum = 0;                             // the number of votes needed now
    bool has_ring = true;
    // Whether the first node reaches the second one over a network; absent if not known.
    std::map<std::pair<std::uint32_t, std::uint32_t>, bool> on_network;
};

// Why the cluster needs a ring or the vote, or may need them, with the remedy; empty if it is known
// to need neither. `conf`: corosync.conf after the removal.
std::string why_dependent(const corosync::corosync_conf& conf, const dependence_facts& facts);

}  // namespace diskhb::cli
