// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker's configuration means for diskhb. Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/control/finding.hpp"

namespace diskhb::cli {

struct cib_agents {
    std::vector<std::string> primitives;  // the ids of the resources of provider diskhb
    std::vector<std::string> types;       // "ring", "quorum", "copy"
    std::vector<std::string> ids;         // also of their clones and groups
    std::string dependant;                // the id of a constraint or rule that needs one of them
};
cib_agents agents_in(const std::string& cib);

// One piece of advice for each floating address that would stay on a node without network.
std::vector<finding> floating_addresses(const std::string& cib, std::size_t nodes, bool has_pcs);

}  // namespace diskhb::cli
