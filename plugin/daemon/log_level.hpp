// SPDX-License-Identifier: BSD-3-Clause
// Gives a daemon's logger the level that [process] log_level names. Other threads may log
// meanwhile.
#pragma once

#include <spdlog/fwd.h>
#include <toml++/toml.h>

#include <string>

namespace diskhb::daemon {

// Returns whether the level has changed, and logs that. A wrong value is logged, and changes
// nothing.
bool take_log_level(spdlog::logger& log, const toml::table& root, const std::string& path);
// The same from a file. If that is missing, the level is the default.
bool read_log_level(spdlog::logger& log, const std::string& path);

}  // namespace diskhb::daemon
