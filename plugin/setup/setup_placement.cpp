// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_placement.hpp"

#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/volume/findings/placement_check.hpp"

namespace diskhb::setup {
namespace {

// A repair names no mode, and must still bring back a quorum disk that the cluster has.
void refuse_new_quorum_disk(const std::string& path, const volume::placement& place,
                            plan_round& round) {
    if (round.input.wish.quorum_mode.empty() || !round.adds_device()) {
        return;
    }
    const auto how = cli::planned_quorum(round.input, round.conf, round.config).config.how;
    if (const auto obstacle = volume::quorum_obstacle_in(
            path, place, quorumd::majority_needs_device(how, round.conf.nodes.size()))) {
        round.plan.obstacles.emplace_back(exit_unsafe, obstacle->line());
    }
}

}  // namespace

void rule_out_unsafe(plan::surveyed_volumes& volumes) {
    for (const auto& [path, place] : volumes.placements) {
        const bool is_formatted =
            volumes.uuids.contains(path) || std::ranges::contains(volumes.former, path);
        if (const auto obstacle = volume::obstacle_in(place); obstacle && !is_formatted) {
            volumes.problems.try_emplace(path, exit_volume, path + ": " + obstacle->line());
        }
    }
}

void describe_placements(plan_round& round) {
    const auto& volumes = round.input.volumes;
    const auto& target = round.target;
    for (const auto& [path, place] : volumes.placements) {
        const bool is_of_quorum = target.quorum && plan::is_among(target.quorum->volumes, path);
        const bool is_of_ring =
            std::ranges::contains(target.rings, path, &health::ring_layout::volume);
        if (volumes.problems.contains(path) || (!is_of_quorum && !is_of_ring)) {
            continue;
        }
        if (is_of_quorum) {
            refuse_new_quorum_disk(path, place, round);
        }
        for (const auto& each : volume::placement_warnings(path, place, is_of_quorum)) {
            round.plan.notes.push_back(each.line());
        }
    }
}

}  // namespace diskhb::setup
