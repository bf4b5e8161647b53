// SPDX-License-Identifier: BSD-3-Clause
// The faults that this node can meet, and what would happen in each, in words. A pure function.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/paths/path_core.hpp"

namespace diskhb::paths {

// Empty unless the network joins this node to other running ones, and all have a view.
std::vector<control::forecast_row> forecast_of(const config::path_rules& settings,
                                               const path_outcome& now,
                                               const sensor::own_states& own, bool has_relay);

}  // namespace diskhb::paths
