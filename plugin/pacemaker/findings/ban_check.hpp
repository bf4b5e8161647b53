// SPDX-License-Identifier: BSD-3-Clause
// The bans that the cleanup after an outage has to leave. Pure functions.
#pragma once

#include <set>

#include "plugin/control/finding.hpp"

namespace diskhb::pacemaker {

// diskhb-attributes keeps this file, with a word RESOURCE@NODE for each of them.
inline constexpr const char* left_bans_mark = "/run/diskhb-attributes/bans";

std::vector<finding> check_bans(const std::set<std::string>& marked);

}  // namespace diskhb::pacemaker
