// SPDX-License-Identifier: BSD-3-Clause
// Checks whether the configured copy targets can be used, for diskhb-copyd --check. The running
// daemon relies on the copy job instead, which waits for missing devices.
#pragma once

#include <string>

#include "plugin/config/ring_config.hpp"

namespace diskhb::copyd {

// Returns one line for each ring with copy = "builtin". A missing source or target is not an error.
// Throws setup_error with an exit code from diskhb(8) if the source is not a volume of the cluster,
// if the target is unsuitable or read-only, or if the service account is not allowed to open one of
// them. Opens the target for writing, but writes nothing.
std::string check_targets(const ringd::daemon_config& config);

}  // namespace diskhb::copyd
