// SPDX-License-Identifier: BSD-3-Clause
// Finds services on this host, other than Corosync, that depend on the cluster's network: a ring
// keeps the cluster together when this network fails, but it does not carry these services.
// Read-only; not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/net/ip_prefix.hpp"

namespace diskhb::cli {

struct network_users {
    // The networks of this host that carry a Corosync link other than a ring.
    std::vector<net::ip_prefix> networks;
    std::vector<std::string> dlm_lockspaces;
    bool dlm_uses_sctp = false;  // with SCTP, DLM also uses the rings' addresses
    std::vector<std::string> drbd_devices;
    bool has_remote_nodes = false;  // Pacemaker Remote
};

// Pacemaker's configuration as stored on this host. As with Pacemaker's tools, $CIB_file overrides
// the path. Empty if it cannot be read.
std::string stored_cib(const std::string& root = "/");

// `root`: the root of the file system, for tests. ring_links: the links that are rings.
network_users find_network_users(const corosync::corosync_conf& conf,
                                 const std::vector<unsigned>& ring_links,
                                 const std::string& root = "/");

}  // namespace diskhb::cli
