// SPDX-License-Identifier: BSD-3-Clause
// The part of a [[ring]] table that defines the volumes and how they are copied: either one volume
// for all nodes, or a send volume, receive volumes for the peers that write elsewhere, and how this
// node's writes are copied to these peers. Used only at startup; not thread-safe. Errors are thrown
// as setup_error(exit_config).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "diskhb/node.hpp"
#include "plugin/config/toml_section.hpp"

namespace diskhb::ringd {

enum class copy_mode {
    none,     // one volume for all nodes, nothing to copy
    storage,  // the storage arrays replicate the volumes
    command,  // diskhbd runs a program after writes
    builtin,  // diskhb-copyd copies the writes
};
const char* copy_mode_name(copy_mode mode) noexcept;

struct copy_config {
    copy_mode mode = copy_mode::none;
    // Only in mode `command`: the program and its arguments, which run without a shell. Runs start
    // at least `interval` apart; a run that exceeds `timeout` is killed.
    std::vector<std::string> command;
    std::chrono::milliseconds interval{200};
    std::chrono::milliseconds timeout{10000};
    // Only in mode `builtin`: the device to which our slot is copied, and the maximum rate; 0 means
    // unlimited.
    std::string target;
    std::uint64_t rate_bytes_per_s = 0;
};

struct volume_roles {
    std::string send_volume;
    bool is_shared = true;  // one volume for all nodes
    std::vector<receive_volume> receive_from;
    copy_config copy;
};

// `node_id`: the id of this node. `peers`: the ids of all other nodes.
volume_roles read_volume_roles(daemon::toml_section& section, std::uint32_t node_id,
                               const std::vector<std::uint32_t>& peers);

// The paths of all volumes of the ring, including the copy target.
std::vector<std::string> volume_paths(const volume_roles& roles);

// Returns human-readable lines about the receive volumes and the copying; empty if all nodes share
// one volume.
std::string describe(const volume_roles& roles);

}  // namespace diskhb::ringd
