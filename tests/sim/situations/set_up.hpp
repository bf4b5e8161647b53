// SPDX-License-Identifier: BSD-3-Clause
// The configuration of diskhbd, as its own parser reads the files that `diskhb setup` would write
// under Pacemaker.
#pragma once

#include "addresses.hpp"
#include "plugin/config/ring_config.hpp"

namespace diskhb::situations {

// For each node. The ring is the last link.
std::vector<ringd::daemon_config> set_up(const line& the, const address_plan& plan);

}  // namespace diskhb::situations
