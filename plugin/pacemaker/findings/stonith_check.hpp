// SPDX-License-Identifier: BSD-3-Clause
// Whether a node that does not give up its services can be fenced. Pure functions.
#pragma once

#include <optional>

#include "plugin/control/finding.hpp"

namespace diskhb::pacemaker {

// The status shows findings with this subject, although they leave the level as it is.
inline constexpr const char* fencing_subject = "fencing";

// For a cluster whose services follow the network.
std::optional<finding> check_stonith(const std::string& cib);

}  // namespace diskhb::pacemaker
