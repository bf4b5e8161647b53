// SPDX-License-Identifier: BSD-3-Clause
// Carries out `diskhb setup --apply` on this node: alone, or step by step with all other nodes.
// Not thread-safe.
#pragma once

#include <functional>

#include "plugin/control/setup_output.hpp"
#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

// Gets the state after each change. The last one is "done" or "failed", or "waiting" if this node
// has done its part and other nodes have not.
using job_report = std::function<void(const control::setup_output&)>;

// `input`: the facts from which the plan had no obstacle. `together`: waits for the other nodes
// even if this node's plan does not need them. A signal (interrupt.hpp) ends the job before its
// next step.
void run_job(plan::plan_facts input, bool together, const job_report& report);

// The set-up runs in a process of its own, which outlives the command and its terminal: it may wait
// for the other nodes, and must not end in the middle of a step. One runs on a node at a time.
//
// Starts `job`, unless the process for the same `request` is still there; ends one for another
// request. Reports its state until it has ended or waits for other nodes, and returns the last.
// Passes SIGINT and SIGTERM on. Call on the only thread. Throws setup_error.
control::setup_output follow_job(const std::string& request,
                                 const std::function<void(const job_report&)>& job,
                                 const job_report& report);

}  // namespace diskhb::setup
