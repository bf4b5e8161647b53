// SPDX-License-Identifier: BSD-3-Clause
// Whether a node would come back from a reboot with what it has now. A pure function; thread-safe.
#pragma once

#include "plugin/status/findings/setup_check.hpp"

namespace diskhb::status {

std::vector<finding> check_reboot(const cli::setup_check_facts& input);

}  // namespace diskhb::status
