// SPDX-License-Identifier: BSD-3-Clause
// Reads the watchdog timeouts on the SBD devices of this node. Not thread-safe.
#pragma once

#include <vector>

#include "plugin/cli/quorum/quorum_check.hpp"

namespace diskhb::cli {

std::vector<sbd_device_facts> read_sbd_devices();

}  // namespace diskhb::cli
