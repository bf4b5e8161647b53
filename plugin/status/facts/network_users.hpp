// SPDX-License-Identifier: BSD-3-Clause
// Finds services on this host, other than Corosync, that depend on the cluster's network: a ring
// keeps the cluster together when this network fails, but it carries these services only with
// `peers`. Read-only; not thread-safe.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/net/ip_address.hpp"
#include "plugin/status/findings/network_needs.hpp"

namespace diskhb::cli {

// Pacemaker's configuration as stored on this host. As with Pacemaker's tools, $CIB_file overrides
// the path. Empty if it cannot be read.
std::string stored_cib();

// Whether `peers` works with every node that is alive. Judges by the first network, because DLM
// over TCP uses no other. A pure function.
bool do_peers_work(const corosync::corosync_conf& conf, const control::ring_daemon_status& status);

// May block: resolves host names, and follows the paths of the volumes. `peers` counts only if
// diskhb.toml has it, and do_peers_work().
status::network_users find_network_users(const corosync::corosync_conf& conf,
                                         const host_config& config,
                                         const std::optional<control::ring_daemon_status>& status);

}  // namespace diskhb::cli
