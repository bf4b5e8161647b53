// SPDX-License-Identifier: BSD-3-Clause
// Whether a path to another node that is down shows a fault, rather than a node that stops, dies or
// starts. Pure; thread-safe.
#pragma once

#include <algorithm>

#include "control/ring_status.hpp"

namespace diskhb::history {

// Unless diskhbd can tell better, each path that is down counts.
struct proven_loss {
    bool network = true;
    bool ring = true;
};

// `rings`: the links of the rings in question.
inline proven_loss loss_of(const control::node_path_status& path,
                           const std::vector<unsigned>& rings) {
    if (!path.lost) {
        return {};
    }
    const auto& lost = path.lost->rings;
    return {path.lost->network, std::ranges::all_of(rings, [&](unsigned link) {
                return std::ranges::contains(lost, link);
            })};
}

}  // namespace diskhb::history
