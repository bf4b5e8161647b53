// SPDX-License-Identifier: BSD-3-Clause
// Whether services would follow the network (doc/admin/services.md). Pure functions.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/health/cib.hpp"

namespace diskhb::health {

// `has_pacemaker`: it runs here.
std::vector<finding> check_services(const control::services_status& services, bool has_pacemaker,
                                    const cli::cib_agents& agents = {});
// A node that has gone back to a version without the rule does not report that it lacks it.
std::vector<finding> check_older_nodes(const control::services_status& services,
                                       const std::vector<control::ring_status>& rings);

}  // namespace diskhb::health
