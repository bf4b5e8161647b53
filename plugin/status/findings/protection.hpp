// SPDX-License-Identifier: BSD-3-Clause
// The one answer to "is my cluster fine?", for `diskhb status`, `diskhb check` and the set-up. Pure
// functions; thread-safe.
#pragma once

#include "plugin/health/cluster_picture.hpp"

namespace diskhb::status {

struct cluster_state {
    protection level = protection::full;
    std::string reason;             // for `level`, with what to do
    std::vector<finding> findings;  // the one that gives the reason comes first
    std::vector<control::node_row> rows;
    std::vector<finding> unsealed{};  // does not change the level
    std::string fencing{};            // why no node can be fenced; nor does this
    std::uint32_t local_node_id = 0;
    bool forbids_stop = false;  // for lack of the disk's vote; many findings must not hide that

    std::string story{};  // what the episodes say; every reason begins with it
    std::string last_outage{};

    // The worst finding sets the level; of equal ones, the first gives the reason.
    void add(std::vector<finding> more);
    bool has_fault() const { return level <= protection::degraded; }
};

// The present.
cluster_state judge_cluster(const health::cluster_picture& picture);

// The level and the reason, in one line.
std::string headline(const cluster_state& state);

// The headline, a row for each node, a few further findings, and the last outage.
std::string to_text(const cluster_state& state);

}  // namespace diskhb::status
