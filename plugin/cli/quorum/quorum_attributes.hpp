// SPDX-License-Identifier: BSD-3-Clause
// The reply from diskhb-quorumd to "status" as NAME=VALUE lines, which the resource agent publishes
// (doc/admin/pacemaker.md, "Attributes"). Pure functions; thread-safe.
#pragma once

#include <string>

#include "plugin/control/quorum_status.hpp"

namespace diskhb::cli {

std::string quorum_attributes(const control::quorum_daemon_status& status);
// Returns the NAME=VALUE lines to publish when diskhb-quorumd is not responding; `problem` is the
// reason.
std::string quorum_attributes_without_daemon(const std::string& problem);

}  // namespace diskhb::cli
