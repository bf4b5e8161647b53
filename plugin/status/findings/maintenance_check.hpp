// SPDX-License-Identifier: BSD-3-Clause
// Decides whether this node may enter maintenance, and whether it has recovered from it. Pure
// functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/control/maintenance_output.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/health/cluster_picture.hpp"

namespace diskhb::cli {

struct maintenance_facts {
    bool is_requested = false;  // the file exists
    std::vector<control::maintenance_daemon> daemons;
    std::optional<control::ring_daemon_status> ring;  // unset unless the daemon is running
    std::optional<control::quorum_daemon_status> quorum;
    std::vector<unsigned> ring_links;
    corosync::link_report links;
    health::cluster_picture cluster;           // the names, and what the other nodes have told
    std::optional<control::vote_count> votes;  // unset if diskhb.toml has no quorum device
    std::string corosync_problem;              // if not empty, `links` and `votes` are not known
};

// Why this node cannot do without its volumes now, with the remedy; empty if it can.
std::string maintenance_refusal(const maintenance_facts& facts);
// What does not work yet after maintenance; empty if rings and vote are back.
std::string missing_protection(const maintenance_facts& facts);

control::maintenance_output output_of(const maintenance_facts& facts);
std::string to_text(const control::maintenance_output& output, const watch::node_names& names = {});

}  // namespace diskhb::cli
