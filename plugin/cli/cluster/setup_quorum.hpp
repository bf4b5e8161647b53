// SPDX-License-Identifier: BSD-3-Clause
// Makes `setup --quorum` agree with `quorum check`, by running that check on the plan. Not
// thread-safe.
#pragma once

#include "plugin/cli/cluster/setup_plan.hpp"

namespace diskhb::cli {

// Like plan_setup(), and chooses the values of the quorum device. Throws setup_error(exit_config)
// if the device would not work, or if `diskhb quorum check` would not report the result as safe.
setup_plan plan_with_quorum(plan_facts input);

}  // namespace diskhb::cli
