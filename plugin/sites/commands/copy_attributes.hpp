// SPDX-License-Identifier: BSD-3-Clause
// The reply from diskhb-copyd to "status": as NAME=VALUE lines, which the resource agent publishes
// (doc/admin/monitoring.md, "Attributes"), and as text. Pure functions; thread-safe.
#pragma once

#include <string>

#include "control/copy_status.hpp"
#include "plugin/control/answers.hpp"

namespace diskhb::cli {

// Reports the worst of the rings' states. `degraded` is 1 if a ring is not being copied, or if its
// copy is more than `behind_ms_max` behind (0: no limit).
std::string copy_attributes(const control::copy_daemon_status& status, double behind_ms_max);
// Returns the NAME=VALUE lines to publish when diskhb-copyd is not responding; `problem` is the
// reason.
std::string copy_attributes_without_daemon(const std::string& problem,
                                           control::absence why = control::absence::stopped);

std::string copy_status_text(const control::copy_daemon_status& status);

}  // namespace diskhb::cli
