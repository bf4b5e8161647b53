// SPDX-License-Identifier: BSD-3-Clause
// What the running quorum disk waits for, and what the administrator may do meanwhile. Pure
// functions; thread-safe.
#pragma once

#include <vector>

#include "plugin/control/finding.hpp"
#include "plugin/control/quorum_status.hpp"

namespace diskhb::quorumd {

std::vector<finding> quorum_waits(const control::quorum_daemon_status& status);

}  // namespace diskhb::quorumd
