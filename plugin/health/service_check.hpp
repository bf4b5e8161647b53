// SPDX-License-Identifier: BSD-3-Clause
// Whether this node's services would follow the network (doc/admin/services.md). A pure function.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::health {

// `has_pacemaker`: it runs here.
std::vector<finding> check_services(const control::services_status& services, bool has_pacemaker);

}  // namespace diskhb::health
