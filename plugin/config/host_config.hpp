// SPDX-License-Identifier: BSD-3-Clause
// diskhb.toml as the commands need it: what the file says, whether or not the cluster is ready for
// it. A command reads it once, and passes it on. Thread-safe.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "plugin/config/cluster_config.hpp"

namespace diskhb::cli {

inline constexpr const char* corosync_path_default = "/etc/corosync/corosync.conf";

struct configured_ring {
    std::string interface;
    unsigned link = 0;
    std::vector<std::string> written;   // the volume that this node writes to, then the copy target
    std::vector<std::string> received;  // the receive volumes, which this node only reads
    bool has_peers = false;             // by the key
    bool names_peers = false;
    bool is_shared = false;  // all nodes write to the first of `written`

    bool has_copy_target() const { return written.size() > 1; }
};

// The volumes of the rings, and nothing else. Skips what has the wrong type, since a mistake in a
// ring must not keep diskhb-quorumd from voting.
std::vector<configured_ring> ring_volumes_in(const toml::table& root);

struct host_config {
    std::string path = daemon::config_path_default;
    std::optional<std::string> text;  // unset if there is no such file
    toml::table root;
    std::string corosync_conf = corosync_path_default;
    std::vector<configured_ring> rings;  // in file order
    volume_key key{key_file_default, "", true};
    bool has_quorum = false;
    std::vector<std::string> quorum_volumes;  // those that [quorum] names, also the new ones

    std::vector<unsigned> links() const;
    std::string quorum_socket() const;
    bool avoids_faulty_network() const {
        return root["paths"]["avoid_faulty_network"].value_or(!root.contains("cluster"));
    }
    bool has_peers() const { return std::ranges::any_of(rings, &configured_ring::has_peers); }
    // If not, diskhbd decides; see peer_config::is_implied.
    bool names_peers() const { return std::ranges::any_of(rings, &configured_ring::names_peers); }
    bool has_relay() const { return root["paths"]["relay"].value_or(false); }
    bool has_copy_target() const {
        return std::ranges::any_of(rings, &configured_ring::has_copy_target);
    }
    // Of rings and the quorum device, without copy targets.
    std::vector<std::string> shared_volumes() const;
    // Throws setup_error(exit_config) if there is no ring.
    const host_config& with_ring() const;
};

// These throw setup_error with the daemons' messages: exit_config, exit_permission.
host_config parse_host_config(const std::string& text, const std::string& path);
host_config read_host_config(const std::string& path);
// A file that does not exist configures nothing.
host_config read_host_config_if_any(const std::string& path);

}  // namespace diskhb::cli
