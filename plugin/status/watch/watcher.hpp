// SPDX-License-Identifier: BSD-3-Clause
// Runs `diskhb watch` until a signal ends it. Main thread only.
#pragma once

#include "plugin/status/group/cluster_session.hpp"

namespace diskhb::status {

struct watch_command {
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    std::string hook;
    unsigned hook_timeout_s = 10;
    unsigned interval_ms = 100;
    bool serve = false;
    bool no_cut = false;
    bool json = false;
};

int run_watch(const watch_command& command);

}  // namespace diskhb::status
