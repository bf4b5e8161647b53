// SPDX-License-Identifier: BSD-3-Clause
// Runs the set-up in a process of its own, which outlives the command and its terminal: it may wait
// for the other nodes, and must not end in the middle of a step. One runs on a node at a time. Call
// on the only thread.
#pragma once

#include "plugin/setup/setup_job.hpp"

namespace diskhb::cli {

// Starts `job`, unless the process for the same `request` is still there; ends one for another
// request. Reports its state until it has ended or waits for other nodes, and returns the last.
// Passes SIGINT and SIGTERM on. Throws setup_error.
control::setup_output follow_job(const std::string& request,
                                 const std::function<void(const job_report&)>& job,
                                 const job_report& report);

}  // namespace diskhb::cli
