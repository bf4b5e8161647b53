// SPDX-License-Identifier: BSD-3-Clause
// Reads the quorum volumes and the SBD devices of this node. Not thread-safe.
#pragma once

#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/health/quorum_check.hpp"

namespace diskhb::cli {

std::vector<sbd_device_facts> read_sbd_devices();

// Throws setup_error if diskhb-quorumd could not read its configuration.
quorum_check_facts survey_quorum(const host_config& config, bool with_sbd = true);

}  // namespace diskhb::cli
