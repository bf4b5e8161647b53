// SPDX-License-Identifier: BSD-3-Clause
// Gathers the input for `setup --check` and for the fire drill. Not thread-safe.
#pragma once

#include <string>

#include "plugin/cli/cluster/setup_check.hpp"

namespace diskhb::cli {

struct setup_places {
    std::string conf;    // path to corosync.conf
    std::string config;  // diskhb.toml
    std::string socket;  // diskhbd's control socket
    std::string sys_root = "/sys";
};

// Gathers everything except Corosync's links. Throws setup_error if a file cannot be read.
setup_check_facts gather_setup(const setup_places& places);

// The corosync.conf that the daemons read with this diskhb.toml, which need not exist. Throws
// setup_error.
std::string corosync_path_in(const std::string& config);
// The text for diskhb.toml that makes the daemons read this corosync.conf; empty for the default.
std::string corosync_section(const std::string& conf_path);

// Whether the unit that replaces corosync-qdevice is installed.
bool has_qdevice_shim();

}  // namespace diskhb::cli
