// SPDX-License-Identifier: BSD-3-Clause
// Finds what a node lacks that was added or installed anew: diskhb.toml, the key, and the rights of
// its daemons. Changes nothing. Not thread-safe. These throw setup_error.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

// Asks diskhb-watch on the other nodes. Without --volume, completes the wish from the file.
void find_config(plan_facts& input);

// `volume` is unset unless the volume is formatted.
void find_key(plan_facts& input, std::optional<format::superblock> volume);

void find_repairs(plan_facts& input);

}  // namespace diskhb::cli
