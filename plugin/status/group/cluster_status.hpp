// SPDX-License-Identifier: BSD-3-Clause
// Each node's own view of the cluster, for `diskhb status --cluster`. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/cluster_output.hpp"
#include "plugin/health/cluster_picture.hpp"
#include "plugin/history/episode_book.hpp"

namespace diskhb::cli {

// Queries all nodes, which takes a few seconds at most. Throws setup_error: exit_no_daemon if the
// local Corosync is not responding, exit_permission, exit_config. The records are those of the
// other nodes (see own_record.hpp); with an age in `span`, they may take up to 20 s.
health::cluster_picture ask_cluster(const host_config& config, const std::string& socket,
                                    std::chrono::seconds for_checks = {},  // 0: none are asked for
                                    const history::record_span& span = {});

// Pure functions.
std::string cluster_text(const health::cluster_picture& picture);
control::cluster_output output_of(const health::cluster_picture& picture);

}  // namespace diskhb::cli
