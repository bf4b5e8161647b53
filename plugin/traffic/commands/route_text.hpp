// SPDX-License-Identifier: BSD-3-Clause
// The routes in the status of diskhbd, as text.
#pragma once

#include <string>
#include <vector>

#include "control/ring_status.hpp"

namespace diskhb::cli {

// A few lines for each route that this node uses or carries.
std::string route_lines(const std::vector<control::route_status>& routes);

}  // namespace diskhb::cli
