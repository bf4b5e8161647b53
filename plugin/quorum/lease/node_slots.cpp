// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/node_slots.hpp"

#include <algorithm>
#include <set>

namespace diskhb::quorumd {

format::slot_map combine_slots(std::span<const format::slot_map> volumes,
                               std::span<const std::uint32_t> nodes, std::uint32_t own_id,
                               format::slot_index own_slot) {
    format::slot_map all;
    std::set<std::uint32_t> placed = {0};
    // The first assignment of a node, or of a slot, wins.
    const auto place = [&](std::uint32_t id, format::slot_index slot) {
        if (slot != format::no_slot && !all.owner(slot).is_proven() && placed.insert(id).second) {
            all.note(slot, {id, format::slot_content::written});
        }
    };
    const auto place_nodes = [&](format::slot_content at_least) {
        for (const auto& volume : volumes) {
            for (const std::uint32_t id : nodes) {
                const auto slot = volume.slot_of(id);
                if (slot != format::no_slot && volume.owner(slot).content >= at_least) {
                    place(id, slot);
                }
            }
        }
    };
    place(own_id, own_slot);
    place_nodes(format::slot_content::written);
    place_nodes(format::slot_content::reserved);
    place_nodes(format::slot_content::empty);
    // Nodes that have left the nodelist can still appear in messages.
    for (const auto& volume : volumes) {
        for (format::slot_index slot = 0; slot < volume.slots(); ++slot) {
            if (placed.size() + nodes.size() <= format::slots_max) {
                place(volume.owner(slot).node_id, slot);
            }
        }
    }
    for (const std::uint32_t id : nodes) {
        for (format::slot_index slot = format::slots_max; slot > 0; --slot) {
            place(id, static_cast<format::slot_index>(slot - 1));
        }
    }
    return all;
}

format::slot_set slots_of(std::span<const std::uint32_t> nodes, const format::slot_map& map) {
    format::slot_set slots;
    for (const std::uint32_t id : nodes) {
        if (const auto slot = map.slot_of(id); slot != format::no_slot) {
            slots.set(slot);
        }
    }
    return slots;
}

std::vector<std::uint32_t> nodes_of(const format::slot_set& slots, const format::slot_map& map) {
    std::vector<std::uint32_t> nodes;
    for (format::slot_index slot = 0; slot < format::slots_max; ++slot) {
        if (slots.test(slot) && map.node_of(slot) != 0) {
            nodes.push_back(map.node_of(slot));
        }
    }
    std::sort(nodes.begin(), nodes.end());
    return nodes;
}

}  // namespace diskhb::quorumd
