// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/volume_survey.hpp"

#include <algorithm>

#include "plugin/volume/tools/slot_change.hpp"

namespace diskhb::setup {

void look_at_slots(plan::plan_facts& input) {
    std::set<std::uint32_t> nodes;
    for (const auto& node : input.conf.nodes) {
        nodes.insert(node.node_id);
    }
    auto paths = input.config.shared_volumes();
    const auto named = input.wish.own_volumes();
    std::ranges::copy(named, std::back_inserter(paths));
    for (const auto& theirs : input.others.configs) {
        for (const auto& ring : health::layout_in(theirs).rings) {
            paths.insert(paths.end(), ring.is_shared ? 1 : 0, ring.volume);
        }
    }
    std::erase_if(paths, [&](const auto& path) { return !input.volumes.uuids.contains(path); });
    input.volumes.slots = cli::slots_for(nodes);
    std::vector<cli::volume_slots> volumes;
    for (const auto& path : paths) {
        try {
            const auto opened = cli::open_for_reading(path, input.conf.totem.cluster_name);
            volumes.push_back(cli::read_volume_slots(path, *opened.device, opened.superblock));
            input.volumes.slots = std::max(input.volumes.slots, opened.superblock.geometry.slots);
        } catch (const setup_error&) {
            // It has failed just now.
        }
    }
    if (std::ranges::any_of(
            named, [&](const auto& path) { return !input.volumes.uuids.contains(path); }) ||
        volumes.empty()) {
        volumes.push_back({input.leading_volume(), format::slot_map(input.volumes.slots),
                           format::slot_map(input.volumes.slots)});
    }
    // A node that has left keeps its slot until another one needs it.
    const auto owners = volumes.front().both();
    std::size_t taken = nodes.size();
    input.volumes.departed.clear();
    for (format::slot_index slot = 0; slot < owners.slots(); ++slot) {
        const auto& owner = owners.owner(slot);
        if (owner.is_proven() && !nodes.contains(owner.node_id) && ++taken > owners.slots() &&
            nodes.size() <= owners.slots()) {
            input.volumes.departed.push_back(owner.node_id);
            input.volumes.lacks_slots = true;
        }
    }
    if (input.volumes.lacks_slots) {
        return;
    }
    for (const auto& [id, slot] : cli::assign_slots(volumes, nodes, nodes)) {
        for (const auto& volume : volumes) {
            input.volumes.lacks_slots = input.volumes.lacks_slots ||
                                        volume.ring.slot_of(id) != slot ||
                                        volume.quorum.slot_of(id) != slot;
        }
    }
}

}  // namespace diskhb::setup
