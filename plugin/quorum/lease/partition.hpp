// SPDX-License-Identifier: BSD-3-Clause
// Decides which partition should get the vote: a majority, then the one with the most nodes, then
// the highest score, then the tie-breaker's choice. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "format/quorum_block.hpp"

namespace diskhb::quorumd {

using format::membership_id;
using format::slot_index;
using format::slot_set;

// Formats a ring id as Corosync does, e.g. "1.1c"; empty if the membership is unknown.
std::string ring_text(const membership_id& ring);

// A live node, with the membership and score that it publishes.
struct candidate {
    slot_index slot = 0;
    membership_id ring;
    std::uint32_t score = 0;
    std::uint32_t node_id = 0;
    bool is_in_majority = false;  // its membership would be quorate without a quorum device
};

struct tie_breaker {
    enum class rule { lowest, highest, list };
    rule by = rule::lowest;
    // For `list`: the partition that contains the first listed live node wins. If no listed
    // node is live, `lowest` applies.
    std::vector<std::uint32_t> list;  // node ids
};

struct partition {
    membership_id ring;
    slot_set nodes;
    std::uint64_t score = 0;  // sum of its nodes' scores
    std::vector<std::uint32_t> node_ids;
    bool is_majority = false;
};

// Returns one partition per membership, in no particular order. Ignores nodes without a membership.
std::vector<partition> partitions_of(std::span<const candidate> live);

// nullopt if there is no partition. All nodes get the same result from the same input.
std::optional<partition> best_partition(std::span<const partition> all, const tie_breaker& ties);

}  // namespace diskhb::quorumd
