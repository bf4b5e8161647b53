// SPDX-License-Identifier: BSD-3-Clause
// The configuration of diskhbd, as its own parser reads the files that `diskhb setup` would write
// under Pacemaker, and the drop-ins for the network manager.
#pragma once

#include "addresses.hpp"
#include "kernel.hpp"
#include "plugin/config/ring_config.hpp"

namespace diskhb::situations {

// For each node. The ring is the last link.
std::vector<ringd::daemon_config> set_up(const line& the, const address_plan& plan);

// A bit for each network that gets a drop-in. The first node decides, since all are alike.
unsigned networks_to_keep(const line& the, const address_plan& plan, const kernel& first);

}  // namespace diskhb::situations
