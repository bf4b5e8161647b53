// SPDX-License-Identifier: BSD-3-Clause
// Gathers the cluster_picture. Not thread-safe.
#pragma once

#include "plugin/config/host_config.hpp"
#include "plugin/health/cluster_picture.hpp"

namespace diskhb::status {

health::local_answers ask_here(const cli::host_config& config, const corosync::corosync_conf& conf,
                               const std::string& socket);

// Adds what diskhb-watch says on the other nodes, where it runs. Not for a process that has joined
// its process group, such as a drill.
void ask_others(health::cluster_picture& picture, const cli::host_config& config,
                const std::string& socket,
                std::chrono::seconds for_checks = {});  // see ask_cluster()

// Both. Throws setup_error if corosync.conf cannot be read.
health::cluster_picture survey_cluster(const cli::host_config& config, const std::string& socket);

}  // namespace diskhb::status
