// SPDX-License-Identifier: BSD-3-Clause
// The status of diskhb-quorumd as text (diskhb-quorumd(8), "CONTROL SOCKET"). Pure; thread-safe.
#pragma once

#include <string>

#include "plugin/control/answers.hpp"
#include "plugin/control/quorum_status.hpp"

namespace diskhb::cli {

std::string quorum_status_text(const control::quorum_daemon_status& status);

// The NAME=VALUE lines that the resource agent publishes (doc/admin/monitoring.md, "Attributes").
std::string quorum_attributes(const control::quorum_daemon_status& status);
// Those lines when diskhb-quorumd is not responding; `problem` is the reason.
std::string quorum_attributes_without_daemon(const std::string& problem,
                                             control::absence why = control::absence::stopped);

}  // namespace diskhb::cli
