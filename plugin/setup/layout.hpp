// SPDX-License-Identifier: BSD-3-Clause
// From the volumes of the command line to the rings of diskhb.toml: one LUN, several, or two sites.
// These throw setup_error. They may look at paths and resolve host names. Thread-safe.
#pragma once

#include "plugin/setup/setup_plan.hpp"

namespace diskhb::cli {

struct wanted_ring {
    std::string interface;
    unsigned link = 0;
    std::string volume;
};

// One for each --volume. Among several, a new volume replaces one that is not named.
std::vector<wanted_ring> wanted_rings(const plan_facts& input);

// The present diskhb.toml with these rings, or a new one.
std::string config_with(const plan_facts& input, const std::vector<wanted_ring>& rings);

// For the volumes that are still empty.
std::vector<setup_action> format_actions(const plan_facts& input, const word_list& volumes);
std::string format_text(const plan_facts& input, const setup_plan& plan);

// Null if no ring writes to it.
const configured_ring* ring_on(const host_config& config, const std::string& volume);

// Throws unless the quorum disk keeps its volumes when a ring comes, or leaves this volume.
void refuse_quorum_change(const host_config& config, const std::string& volume);

}  // namespace diskhb::cli
