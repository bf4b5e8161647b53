// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/slot_plan.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace diskhb::cli {
namespace {

// Whether the volume has this slot, and no other node's id is in it.
bool is_open_to(const volume_slots& volume, std::uint32_t node_id, format::slot_index slot) {
    const auto admits = [&](const format::slot_map& table) {
        return slot < table.slots() && !table.has_lost(node_id, slot) &&
               (table.owner(slot).node_id == 0 || table.node_of(slot) == node_id ||
                volume.both().owner(slot).node_id == node_id);
    };
    return volume.is_replica || (admits(volume.ring) && admits(volume.quorum));
}

// The slot that contains the node's id on any volume; no_slot if there is none.
format::slot_index recorded_slot(const std::vector<volume_slots>& volumes, std::uint32_t node_id) {
    for (const auto& volume : volumes) {
        const auto map = volume.both();
        const auto slot = map.slot_of(node_id);
        if (slot == format::no_slot || map.owner(slot).node_id != node_id) {
            continue;
        }
        for (const auto& other : volumes) {
            if (!other.is_replica && slot >= other.ring.slots()) {
                throw setup_error(exit_in_use,
                                  fmt::format("node {} has slot {} on {}, but {} has only {} "
                                              "slots; format it with --slots {}",
                                              node_id, slot, volume.path, other.path,
                                              other.ring.slots(), map.slots()));
            }
            if (!is_open_to(other, node_id, slot)) {
                throw setup_error(
                    exit_in_use,
                    fmt::format("node {0} has slot {1} on {2}, but cannot have it on {3}; see "
                                "'diskhb slot list', and free a slot with 'diskhb slot remove'",
                                node_id, slot, volume.path, other.path));
            }
        }
        return slot;
    }
    return format::no_slot;
}

bool is_assigned(const slot_assignment& assigned, format::slot_index slot) {
    return std::ranges::any_of(assigned, [&](const auto& each) { return each.second == slot; });
}

// Searches from the top, so that the default slots of low ids stay free for later nodes.
format::slot_index free_slot(const std::vector<volume_slots>& volumes, std::uint32_t node_id,
                             const slot_assignment& assigned,
                             const std::set<std::uint32_t>& nodelist) {
    const auto is_free = [&](format::slot_index slot) {
        return !is_assigned(assigned, slot) && std::ranges::all_of(volumes, [&](const auto& each) {
            return is_open_to(each, node_id, slot);
        });
    };
    if (const auto usual = format::default_slot(node_id); is_free(usual)) {
        return usual;
    }
    for (std::uint32_t id = format::slots_max; id > 0; --id) {
        const auto slot = format::default_slot(id);
        if (is_free(slot) &&
            (!nodelist.contains(id) || volumes.front().both().slot_of(id) != slot)) {
            return slot;
        }
    }
    throw setup_error(exit_in_use, fmt::format("no slot is free for node {}; free one with 'diskhb "
                                               "slot remove', or move to a volume with more slots",
                                               node_id));
}

}  // namespace

format::slot_map volume_slots::both() const noexcept {
    // Between two reservations, the one in the quorum table counts: it is written last.
    format::slot_map map = quorum;
    map.merge(ring);
    return map;
}

slot_assignment assign_slots(const std::vector<volume_slots>& volumes,
                             const std::set<std::uint32_t>& nodes,
                             const std::set<std::uint32_t>& nodelist) {
    slot_assignment assigned;
    for (const std::uint32_t id : nodes) {
        if (const auto slot = recorded_slot(volumes, id);
            slot != format::no_slot && !is_assigned(assigned, slot)) {
            assigned[id] = slot;
        }
    }
    std::set<std::uint32_t> all = nodelist;
    all.insert(nodes.begin(), nodes.end());
    for (const std::uint32_t id : nodes) {
        if (!assigned.contains(id)) {
            assigned.emplace(id, free_slot(volumes, id, assigned, all));
        }
    }
    return assigned;
}

std::vector<slot_write> missing_reservations(const volume_slots& volume,
                                             const slot_assignment& wanted) {
    std::vector<slot_write> in_ring;
    std::vector<slot_write> in_quorum;
    for (const auto& [id, slot] : wanted) {
        // A daemon may be starting in its default slot at any time. A reservation must never
        // replace its quorum block, which may hold a promise.
        const bool is_default = slot == format::default_slot(id);
        if (is_default ? volume.both().owner(slot).content == format::slot_content::empty
                       : volume.ring.owner(slot).node_id != id) {
            in_ring.push_back({format::block_kind::table, slot, id});
        }
        if (!is_default && volume.quorum.owner(slot).node_id != id) {
            in_quorum.push_back({format::block_kind::quorum, slot, id});
        }
    }
    return in_ring.empty() ? in_quorum : in_ring;
}

std::vector<slot_write> corrections(const volume_slots& volume,
                                    const std::vector<slot_write>& written) {
    std::vector<slot_write> writes;
    for (const slot_write& each : written) {
        const format::slot_owner ours{each.node_id, format::slot_content::reserved};
        if (volume.ring.owner(each.slot) != ours) {
            continue;
        }
        const auto& confirmed = volume.quorum.owner(each.slot);
        if (confirmed.is_proven() && confirmed.node_id != each.node_id) {
            // Our write came so late that it replaced the reservation of a finished command.
            writes.push_back({each.table, each.slot, confirmed.node_id});
        } else if (volume.both().slot_of(each.node_id) != each.slot) {
            writes.push_back({each.table, each.slot, 0});  // the node has got another slot
        }
    }
    return writes;
}

std::vector<std::string> slot_conflicts(const std::vector<volume_slots>& volumes,
                                        const std::set<std::uint32_t>& nodes) {
    std::vector<std::string> lines;
    for (const std::uint32_t id : nodes) {
        const auto first = volumes.front().both().slot_of(id);
        for (const auto& volume : volumes) {
            const auto map = volume.both();
            const auto slot = map.slot_of(id);
            // A replica has only the blocks of the nodes at its own site.
            if (slot != first && slot != format::no_slot && first != format::no_slot &&
                (!volume.is_replica || map.owner(slot).is_proven())) {
                lines.push_back(
                    fmt::format("node {} has slot {} on {}, but slot {} on {}; remove its slot "
                                "from one of them, and add it again",
                                id, first, volumes.front().path, slot, volume.path));
            }
        }
    }
    return lines;
}

std::uint16_t slots_for(const std::set<std::uint32_t>& nodes) {
    constexpr std::size_t at_least = 16;  // the default of `diskhb format`
    const std::size_t at_most = std::clamp<std::size_t>(
        nodes.size(), format::slots_most(format::block_bytes_min), format::slots_max);
    return static_cast<std::uint16_t>(std::clamp(2 * nodes.size(), at_least, at_most));
}

}  // namespace diskhb::cli
