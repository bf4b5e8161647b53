// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/repair_proof.hpp"

#include <algorithm>

namespace diskhb::paths {
namespace {

bool has_no_loss(const way_sight& way) {
    constexpr unsigned answers_least = 10;
    const sensor::network_verdict& probes = way.found->verdict;
    return probes.is_proven ? probes.answered >= answers_least && !probes.is_silent()
                            : !way.is_down;
}

const nic_sight* nic_of(const scene& seen, const sighting& gone) {
    const auto found = std::ranges::find_if(seen.nics, [&](const nic_sight& each) {
        return each.node_id == gone.node && each.name == gone.network;
    });
    return found == seen.nics.end() ? nullptr : &*found;
}

bool works_again(const scene& seen, const nic_sight& nic, episode_reason reason) {
    bool has_ways = false;
    bool has_sound_way = false;
    for (const way_sight& way : seen.ways) {
        if (seen.ends_at(way, nic)) {
            has_ways = true;
            has_sound_way |= has_no_loss(way);
        }
    }
    // The witnesses are asked too seldom to show that a loss has ended.
    return has_ways
               ? has_sound_way && !is_lost(nic.view.state)
               : nic.view.state == notes::network_state::answers && reason != episode_reason::loss;
}

bool are_joined_again(const scene& seen, node_pair nodes, std::optional<std::size_t> network) {
    if (nodes.first != seen.own_id && nodes.second != seen.own_id) {
        const notes::path_entry* const there = seen.entry(nodes.first, nodes.second);
        return there != nullptr && there->is_reached && there->faulty == 0;
    }
    return std::ranges::any_of(seen.ways, [&](const way_sight& way) {
        return (way.node_id == nodes.first || way.node_id == nodes.second) &&
               way.network == network && has_no_loss(way) &&
               way.found->flow.fault == sensor::network_fault::none;
    });
}

}  // namespace

bool is_repaired(const scene& seen, const sighting& gone) {
    if (gone.kind > episode_kind::network_split || gone.reason == episode_reason::no_carrier) {
        return true;
    }
    const nic_sight* const nic = nic_of(seen, gone);
    if (gone.reason == episode_reason::address_lost) {
        return nic == nullptr || nic->view.state != notes::network_state::no_carrier;
    }
    if (gone.kind == episode_kind::network_split) {
        const auto network = nic != nullptr ? std::optional(nic->network) : seen.network_of_link(0);
        return std::ranges::all_of(gone.others, [&](std::uint32_t other) {
            return are_joined_again(seen, {gone.node, other}, network);
        });
    }
    return nic != nullptr && works_again(seen, *nic, gone.reason);
}

}  // namespace diskhb::paths
