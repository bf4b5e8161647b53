// SPDX-License-Identifier: BSD-3-Clause
// Runs standby_policy for `diskhb watch --standby`, which ocf:diskhb:ring starts as root. It needs
// no agent afterwards, since a standby stops these. Main thread only.
#pragma once

#include <sys/types.h>

#include <string>

namespace diskhb::watch {

struct keeper_command {
    std::string socket;
    std::string lock;     // the process that holds this file acts, and a second one waits for it
    pid_t pacemaker = 0;  // a process that lives as long as Pacemaker does
};

// Returns when Pacemaker has ended, or services may no longer move.
int keep_standby(const keeper_command& command);

}  // namespace diskhb::watch
