// SPDX-License-Identifier: BSD-3-Clause
// Reads from diskhb.toml which of Corosync's links are rings, for callers that cannot rely on a
// running diskhbd. Not thread-safe.
#pragma once

#include <string>
#include <vector>

namespace diskhb::cli {

inline constexpr const char* corosync_path_default = "/etc/corosync/corosync.conf";

struct configured_ring {
    std::string interface;
    unsigned link = 0;
    std::vector<std::string> written;   // the volumes that this node writes to
    std::vector<std::string> received;  // the receive volumes, which this node only reads
    bool has_peers = false;
};

// Returns the rings in file order; empty if the file has no [[ring]]. Throws setup_error:
// exit_config, exit_permission.
std::vector<configured_ring> configured_rings(const std::string& path);
// Whether the file has a [quorum] section. Throws setup_error.
bool has_quorum_section(const std::string& path);

struct configured_volumes {
    std::vector<std::string> shared;    // of rings and the quorum device, without copy targets
    std::vector<std::string> received;  // the receive volumes
    std::string corosync_conf = corosync_path_default;
};
// Throws setup_error.
configured_volumes volumes_in(const std::string& path);

std::vector<unsigned> links_of(const std::vector<configured_ring>& rings);
// The links of the rings in the default diskhb.toml; empty if that file cannot be read.
std::vector<unsigned> ring_links_of_host();

}  // namespace diskhb::cli
