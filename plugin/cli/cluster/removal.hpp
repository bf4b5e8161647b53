// SPDX-License-Identifier: BSD-3-Clause
// diskhb setup --remove: compares the plan with the running cluster, and prints or runs it. Not
// thread-safe.
#pragma once

#include <string>

#include "plugin/cli/cluster/removal_plan.hpp"

namespace diskhb::cli {

// Throws setup_error(exit_unsafe) if the removal is not known to be safe; without `apply`, after
// printing the plan. `socket`: diskhbd's control socket.
void remove_from_cluster(const removal_facts& input, const std::string& socket, bool apply);

}  // namespace diskhb::cli
