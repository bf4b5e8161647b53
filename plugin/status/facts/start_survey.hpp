// SPDX-License-Identifier: BSD-3-Clause
// Finds out what the daemons of this node would do at their next start. Not thread-safe.
#pragma once

#include "plugin/config/host_config.hpp"
#include "plugin/status/findings/setup_check.hpp"

namespace diskhb::status {

// Why diskhbd or diskhb-quorumd would not start with this file on this host; empty if both would.
// May resolve host names.
std::vector<std::string> refusals_of(const cli::host_config& config,
                                     const daemon::host_questions& host);

// Adds refusals, gaps and volumes to the answers of the running daemons in `input`.
void survey_start(const cli::host_config& config, bool is_watch, cli::setup_check_facts& input);

}  // namespace diskhb::status
