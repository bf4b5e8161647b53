// SPDX-License-Identifier: BSD-3-Clause
// Versions and features of the nodes, from the daemons' status, for display. Pure functions;
// thread-safe.
#pragma once

#include <string>
#include <vector>

#include "control/daemon_status.hpp"

namespace diskhb::cli {

struct node_version {
    std::uint32_t node = 0;
    std::string name;
    std::string version;  // empty if the node does not report one
    // False if the daemon has not read a block from this node, or does not report versions.
    bool was_seen = false;
};

// Lists which nodes run which version, which nodes each feature is waiting for, and the features in
// use, on indented lines. Returns an empty string if the daemon does not report any of this.
std::string version_lines(const std::vector<node_version>& nodes,
                          const std::vector<control::waiting_feature>& waiting,
                          const std::vector<std::string>& in_use, const std::string& indent);

// Describes the versions and features in the status of a ring or of the quorum device. `nodes`: the
// nodes in that status.
template <class Status, class Nodes>
std::string version_lines(const Status& status, const Nodes& nodes, const std::string& indent) {
    std::vector<node_version> versions;
    for (const auto& node : nodes) {
        const bool was_seen = node.state != "unknown" && node.program_version.has_value();
        versions.push_back(
            {node.node, node.name, was_seen ? node.program_version->value_or("") : "", was_seen});
    }
    return version_lines(versions, status.features_waiting, status.features_in_use, indent);
}

}  // namespace diskhb::cli
