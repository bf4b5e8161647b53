// SPDX-License-Identifier: BSD-3-Clause
// Checks whether a running cluster can survive on its ring when the network fails. Reports unsafe
// and suboptimal settings, each with a remedy. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/command/findings.hpp"
#include "plugin/config/path_rules.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/firewall/findings/firewall_check.hpp"
#include "plugin/health/cluster_picture.hpp"
#include "plugin/health/layout_gaps.hpp"
#include "plugin/status/findings/network_needs.hpp"
#include "plugin/volume/storage_facts.hpp"

namespace diskhb::cli {

// A ring's volume, and how long it stops responding when a path is lost.
struct ring_volume_paths {
    std::string volume;
    unsigned link = 0;
    std::vector<volume::path_silence> paths;
    bool is_loop = false;  // a loop device
};

struct setup_check_facts {
    corosync::corosync_conf conf;  // with cipher and hash of the running Corosync
    corosync::totem_values totem_in_file;
    std::optional<control::values_in_force> in_force;
    std::vector<unsigned> ring_links;    // from diskhb.toml
    std::vector<std::string> read_only;  // volumes without write access: path and reason
    std::vector<std::string> unseen;     // volumes that could not be examined: path and reason
    std::vector<std::string> closed;     // volumes that the daemons cannot open: path and reason
    std::vector<ring_volume_paths> paths;
    status::network_users users;
    std::vector<finding> of_host;  // of the files, the firewall, the quorum disk and the last drill
    std::optional<control::ring_daemon_status> status;  // nullopt if diskhbd is not responding
    std::string status_problem;                         // why diskhbd is not responding
    control::absence status_absence = control::absence::stopped;
    std::optional<corosync::link_report> links;  // nullopt if Corosync is not responding
    health::cluster_picture cluster;             // what Corosync and the other nodes have told
    std::uint64_t poll_idle_us = 10000;          // the receivers' idle polling interval
    bool has_pcs = false;
    bool has_crmsh = false;
    bool has_master = false;              // Proxmox VE replaces corosync.conf by its own copy
    bool avoids_faulty_network = false;   // by diskhb.toml
    bool has_shim = false;                // our substitute for corosync-qdevice is installed
    health::gap_list gaps;                // between diskhb.toml and the rest of this node
    std::vector<std::string> refusals;    // of the daemons' start checks
    std::vector<finding> of_local_files;  // these name no master
    std::vector<control::named_volumes> volumes;  // that all nodes share
    std::optional<std::string> shared_keys;       // see cluster_check_output
    std::optional<std::string> keys_with_defaults;
    std::optional<std::vector<std::string>> config_lines;
    // By diskhb.toml; unset or empty if diskhbd would refuse it.
    std::optional<config::path_rules> rules;
    std::vector<needed_port> needed_ports;
};

health::cluster_picture picture_of(const setup_check_facts& input);

// The networks whose timers are so slow that every drill is refused.
std::vector<finding> slow_links(const corosync::corosync_conf& conf,
                                const std::vector<unsigned>& ring_links,
                                bool avoids_faulty_network);

// What this node adds to judge_all(): all but the faults of the present.
control::cluster_check_output check_node(const setup_check_facts& input);
// With those faults, sorted by severity.
std::vector<finding> check_setup(const setup_check_facts& input);

}  // namespace diskhb::cli
