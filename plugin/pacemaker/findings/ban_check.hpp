// SPDX-License-Identifier: BSD-3-Clause
// The bans that the cleanup after an outage has to leave. Pure functions.
#pragma once

#include <set>

#include "plugin/control/finding.hpp"

namespace diskhb::pacemaker {

// `marked`: the words of left_bans_mark.
std::vector<finding> check_bans(const std::set<std::string>& marked);

}  // namespace diskhb::pacemaker
