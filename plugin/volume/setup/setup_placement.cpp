// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/setup/setup_placement.hpp"

#include "plugin/volume/findings/placement_check.hpp"

namespace diskhb::volume {

void rule_out_unsafe(cli::surveyed_volumes& volumes) {
    for (const auto& [path, place] : volumes.placements) {
        const bool is_formatted =
            volumes.uuids.contains(path) || std::ranges::count(volumes.former, path) != 0;
        if (const auto obstacle = obstacle_in(place); obstacle && !is_formatted) {
            volumes.problems.try_emplace(path, exit_volume, path + ": " + obstacle->line());
        }
    }
}

void describe_placements(cli::plan_round& round) {
    const auto& volumes = round.input.volumes;
    const auto& target = round.target;
    for (const auto& [path, place] : volumes.placements) {
        const bool is_of_quorum = target.quorum && cli::is_among(target.quorum->volumes, path);
        const bool is_of_ring =
            std::ranges::count(target.rings, path, &health::ring_layout::volume) != 0;
        if (volumes.problems.contains(path) || (!is_of_quorum && !is_of_ring)) {
            continue;
        }
        for (const auto& each : placement_warnings(path, place, is_of_quorum)) {
            round.plan.notes.push_back(each.line());
        }
    }
}

}  // namespace diskhb::volume
