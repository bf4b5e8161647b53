// SPDX-License-Identifier: BSD-3-Clause
// The settings of path_policy, and the votes that it counts. Plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "plugin/rules/path_view.hpp"

namespace diskhb::ringd {

struct path_rules {
    std::uint32_t node_id = 0;
    std::chrono::milliseconds token{0};
    std::map<std::uint32_t, unsigned> votes;  // of all nodes
    std::optional<std::chrono::seconds> on_ring_most;
    std::chrono::milliseconds consensus{0};
};

struct vote_count {
    unsigned needed = 0;  // for quorum; 0 if not known
    unsigned of_device = 0;
    bool has_device_vote = false;
    bool is_quorate = false;
};

}  // namespace diskhb::ringd
