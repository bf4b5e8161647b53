// SPDX-License-Identifier: BSD-3-Clause
// The table [cluster], which names hosts that have no Corosync. Thread-safe.
#pragma once

#include "plugin/config/cluster_config.hpp"

namespace diskhb::config {

inline bool has_host_list(const toml::table& root) { return root.contains("cluster"); }

// What a corosync.conf would say about these hosts. Throws setup_error(exit_config).
corosync::corosync_conf host_list_in(const toml::table& root, const std::string& path);

// Reads a corosync.conf, or a diskhb.toml with that table. Throws setup_error.
corosync::corosync_conf read_node_file(const std::string& path);

}  // namespace diskhb::config
