// SPDX-License-Identifier: BSD-3-Clause
// The key log_level in [process] of diskhb.toml, which all daemons read.
#pragma once

#include "plugin/config/toml_section.hpp"

namespace diskhb::config {

// There is no level below "info": the history of a node must stay in its journal.
inline bool wants_debug_messages(daemon::toml_section& process) {
    return process.choice("log_level", {"info", "debug"}).value_or(0) == 1;
}

}  // namespace diskhb::config
