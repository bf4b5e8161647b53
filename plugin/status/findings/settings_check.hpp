// SPDX-License-Identifier: BSD-3-Clause
// Compares diskhb.toml with the running daemons, and with the files of other nodes. All findings
// are advice: the cluster works, though not as its owner believes. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "control/daemon_status.hpp"
#include "plugin/config/settings.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::status {

// Finds nothing for a status without settings.
std::vector<finding> compare_with_daemon(const config::settings& file, config::program reader,
                                         const control::daemon_status& status);

// The arguments are the lines of the two files. Finds nothing if one cannot be parsed, since its
// node reports that itself.
std::optional<finding> compare_with_node(const std::string& name,
                                         const std::vector<std::string>& theirs,
                                         const std::vector<std::string>& own);

}  // namespace diskhb::status
