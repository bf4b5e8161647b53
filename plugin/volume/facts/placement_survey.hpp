// SPDX-License-Identifier: BSD-3-Clause
// What `diskhb check` says about the places of this node's volumes. Thread-safe.
#pragma once

#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::volume {

// May run lvs(8), so it is too slow for the status. Finds nothing during maintenance.
std::vector<finding> survey_placements(const cli::host_config& config);

}  // namespace diskhb::volume
