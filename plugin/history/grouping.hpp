// SPDX-License-Identifier: BSD-3-Clause
// Which episodes belong to one outage. Pure functions.
#pragma once

#include "plugin/history/merge.hpp"

namespace diskhb::history {

enum class role { fault, consequence, carrier, action };
role role_of(kind what);

struct outage {
    std::vector<fact> facts;  // by their begin; never empty
    std::int64_t began_ms = 0;
    std::int64_t until_ms = 0;  // its end, or now
    bool is_in_force = false;
    bool is_end_known = true;
    bool has_leaver = false;  // a node was out of the cluster meanwhile, for whatever cause
};

// `facts` are sorted by their begin, and so is the result.
std::vector<outage> outages_of(std::vector<fact> facts);

}  // namespace diskhb::history
