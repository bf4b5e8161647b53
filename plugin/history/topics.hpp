// SPDX-License-Identifier: BSD-3-Clause
// What of an outage is worth a sentence. Pure functions.
#pragma once

#include <span>

#include "plugin/history/merge.hpp"

namespace diskhb::history {

// The same episode at all times of an outage, and on all nodes that had it together.
struct topic : fact {
    node_list nodes{};            // never empty; `node` is one of them
    std::uint32_t last_node = 0;  // the one that had it clearly longer than the others, or 0
};

// By their begin, as `facts` are. Leaves out the faults that another explains, and the other half
// of a split as the faulty node saw it.
std::vector<topic> topics_of(std::span<const fact> facts);

// Whether the node was lost because of an earlier fault or action, and did not die by itself.
bool is_effect(const topic& lost, std::span<const topic> all);

// The faults with which the outage began.
std::vector<topic> first_faults(std::span<const topic> all);

}  // namespace diskhb::history
