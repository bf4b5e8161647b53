// SPDX-License-Identifier: BSD-3-Clause
// Whether a volume is safe beside what it shares its LUN with. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plugin/control/finding.hpp"
#include "plugin/volume/placement.hpp"

namespace diskhb::volume {

// Why the set-up does not format this volume. The text lacks its path.
std::optional<finding> obstacle_in(const placement& place);

// Why no new quorum disk may lie there, although a ring may.
std::optional<finding> quorum_obstacle_in(const std::string& path, const placement& place,
                                          bool is_needed_by_majority);

// For a volume that is formatted. None of them lowers the level: earlier versions accepted such a
// volume, and its cluster must still pass the check after an upgrade.
std::vector<finding> placement_warnings(const std::string& path, const placement& place,
                                        bool is_quorum_volume);

}  // namespace diskhb::volume
