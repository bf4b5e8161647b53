// SPDX-License-Identifier: BSD-3-Clause
// Each node's own view of the cluster, for `diskhb status --cluster`. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "plugin/control/cluster_output.hpp"
#include "plugin/drill/group_message.hpp"
#include "plugin/watch/event_text.hpp"

namespace diskhb::cli {

struct cluster_picture {
    std::string cluster_name;
    std::uint32_t local_node_id = 0;
    watch::node_names names;                     // from the nodelist
    std::map<std::uint32_t, drill::view> views;  // from nodes that replied, including this one
    std::map<std::uint32_t, drill::dlm_protocols> dlm;
};

// Queries all nodes, which takes a few seconds at most. Throws setup_error: exit_no_daemon if the
// local Corosync is not responding, exit_permission, exit_config.
cluster_picture ask_cluster(const std::string& config, const std::string& socket);

// Pure functions.
std::string cluster_text(const cluster_picture& picture);
control::cluster_output output_of(const cluster_picture& picture);

}  // namespace diskhb::cli
