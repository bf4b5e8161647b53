// SPDX-License-Identifier: BSD-3-Clause
// What the other nodes give the sensor: their reports, and reasons to ask the witnesses often. A
// pure function.
#pragma once

#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/host_sensor.hpp"

namespace diskhb::ringd {

inline host_input host_input_of(const std::vector<peer_sight>& peers, const blame& blamed) {
    host_input found{.is_in_doubt = blamed.is_apart};
    for (const peer_sight& peer : peers) {
        // knet takes seconds to give a link up, and the evidence should be ready by then.
        const bool is_failing = peer.unanswered_for >= std::chrono::milliseconds(300) ||
                                (peer.lossy != 0 && (peer.answering & ~peer.lossy) == 0);
        const bool is_missed = is_failing && peer.is_running();
        if (is_missed) {
            found.is_in_doubt = true;
            ++found.nodes_missed;
        }
        if (peer.view && peer.view->report && peer.silent_for < path_policy::stumble) {
            found.told.push_back(*peer.view->report);
            // Without probes, only knet tells.
            if (is_missed || (blamed.is_apart && (peer.up | peer.answering) == 0)) {
                found.told_apart.push_back(*peer.view->report);
            }
        }
    }
    return found;
}

}  // namespace diskhb::ringd
