// SPDX-License-Identifier: BSD-3-Clause
// What status, check and plan say about the relay. Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/health/host_facts.hpp"

namespace diskhb::traffic {

// Such as "covers eth0, if another node is in the same subnet; not eth1, since ...".
std::string relay_coverage(const std::vector<health::relay_interface>& interfaces);

}  // namespace diskhb::traffic
