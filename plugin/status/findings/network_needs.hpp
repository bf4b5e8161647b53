// SPDX-License-Identifier: BSD-3-Clause
// Judges the services of a node, other than Corosync, that depend on the cluster's network. Pure
// functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/command/findings.hpp"

namespace diskhb::status {

// One path to an array, a file server or a fence device.
struct network_target {
    std::string kind;     // "iSCSI", "NVMe/tcp", "nfs4", or the fence agent
    std::string address;  // or a host name; empty for FC
    // Whether the path uses the network or the interface of a Corosync link other than a ring.
    answer on_cluster_network = answer::unknown;
};
struct network_device {
    std::string name;
    std::vector<network_target> paths;
};

struct network_users {
    std::vector<network_device> volumes;
    std::vector<network_device> fence_devices;
    std::vector<std::string> gfs2_mounts;
    bool has_dlm = false;           // it runs, or has_dlm_resource
    bool has_dlm_resource = false;  // in Pacemaker's configuration
    bool is_cib_closed = false;     // this user may not read Pacemaker's configuration
    std::vector<std::string> dlm_lockspaces;
    bool dlm_uses_sctp = false;  // with SCTP, DLM also uses the rings' addresses
    std::vector<std::string> drbd_devices;
    bool has_peers = false;  // `peers` works; see find_network_users()
    // Those in DRBD's configuration. Covered: `peers` leads the address over the ring.
    std::vector<std::string> drbd_addresses_covered;
    std::vector<std::string> drbd_addresses_uncovered;
    std::vector<std::string> drbd_addresses_silent;  // known to `peers`, but probes get no reply
    bool has_remote_nodes = false;                   // Pacemaker Remote
};

// A service that fails with the network, or may do so.
struct network_need {
    std::string name;  // a few words
    finding found;
    bool is_covered = false;  // `peers` keeps it working
};
// A pure function.
std::vector<network_need> needs_of(const network_users& users);

}  // namespace diskhb::status
