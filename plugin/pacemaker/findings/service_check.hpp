// SPDX-License-Identifier: BSD-3-Clause
// Whether services would follow the network (doc/admin/outages.md). Pure functions.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::pacemaker {

// What the owner should know about the closing of the ring. These never lower the level.
std::vector<finding> service_notes(const control::services_status& services);

// The keys of [paths] that diskhbd accepts only because version 0.6.0 did. The set-up removes them.
std::vector<std::string> idle_keys_in(const cli::host_config& config);
// A note for each of them, and for services = "auto".
std::vector<finding> check_idle_keys(const cli::host_config& config);

}  // namespace diskhb::pacemaker
