// SPDX-License-Identifier: BSD-3-Clause
// Finds what a node lacks that was added or installed anew: diskhb.toml, the key, and the rights of
// its daemons. Changes nothing. Not thread-safe. These throw setup_error.
#pragma once

#include "format/superblock.hpp"
#include "plugin/setup/setup_plan.hpp"

namespace diskhb::setup {

// Asks diskhb-watch on the other nodes.
void find_config(plan::plan_facts& input);

// With their paths. The first decides whether new volumes are sealed.
using formatted_volumes = std::vector<std::pair<std::string, format::superblock>>;

// Rules out each volume that no key opens.
void find_key(plan::plan_facts& input, formatted_volumes volumes);

void find_repairs(plan::plan_facts& input);

}  // namespace diskhb::setup
