// SPDX-License-Identifier: BSD-3-Clause
// What the other nodes give the sensor: their reports, and reasons to ask the witnesses often. A
// pure function.
#pragma once

#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/host_sensor.hpp"

namespace diskhb::paths {

inline sensor::host_input host_input_of(const std::vector<peer_sight>& peers,
                                        const path_decision& decision) {
    sensor::host_input found{.is_in_doubt = decision.blamed.is_apart};
    for (const peer_sight& peer : peers) {
        // knet takes seconds to give a link up, and the evidence should be ready by then.
        const bool is_failing = peer.unanswered_for >= gate::loss_after ||
                                (peer.lossy != 0 && (peer.answering & ~peer.lossy) == 0);
        const bool is_missed = is_failing && peer.is_running();
        if (is_missed) {
            found.is_in_doubt = true;
            ++found.nodes_missed;
        }
        if (peer.view && peer.view->report && peer.silent_for < path_policy::stumble) {
            found.told.push_back(*peer.view->report);
            // The frames begin a step before the ring shuts, since a proof takes several.
            const auto choice = decision.peers.find(peer.node_id);
            if (decision.needs_evidence && choice != decision.peers.end() && peer.is_running() &&
                choice->second.gate != notes::ring_gate::closed &&
                (choice->second.is_apart || !reaches(choice->second.reasons.reach) ||
                 peer.unanswered_for >= gate::loss_after - path_policy::step_interval)) {
                found.missed.emplace(peer.node_id, *peer.view->report);
            }
        }
    }
    return found;
}

}  // namespace diskhb::paths
