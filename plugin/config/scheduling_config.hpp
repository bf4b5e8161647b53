// SPDX-License-Identifier: BSD-3-Clause
// The table [process] of diskhb.toml(5): which threads of diskhbd are real-time. Thread-safe.
#pragma once

#include <toml++/toml.h>

#include <string>

#include "plugin/config/ring_config.hpp"

namespace diskhb::ringd {

// Sets config.realtime, and the priority of each ring in config.rings. `root` is the content of the
// file at `path`. Throws setup_error(exit_config).
void read_scheduling(const toml::table& root, const std::string& path,
                     const corosync::corosync_conf& conf, const daemon::host_questions& host,
                     daemon_config& config);

// For describe(): empty, or a phrase that begins with a semicolon.
const char* scheduling_text(const daemon_config& config);

}  // namespace diskhb::ringd
