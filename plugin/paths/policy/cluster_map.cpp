// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/cluster_map.hpp"

#include <algorithm>
#include <set>

namespace diskhb::paths {

cluster_map::cluster_map(std::uint32_t own_id,
                         std::map<std::uint32_t, const notes::path_view*> views,
                         bool notes::path_entry::* joins)
    : own_id_(own_id), views_(std::move(views)), joins_(joins) {
    std::set<std::uint32_t> unplaced;
    for (const auto& [node_id, view] : views_) {
        unplaced.insert(node_id);
        for (std::size_t index = 0; view != nullptr && index < view->entries.size(); ++index) {
            unplaced.insert(view->entries[index].node_id);
        }
    }
    for (const auto& [first, view] : views_) {
        if (unplaced.erase(first) == 0) {
            continue;
        }
        network_side side{first};
        for (std::size_t index = 0; index < side.size(); ++index) {
            for (auto other = unplaced.begin(); other != unplaced.end();) {
                if (has_network(side[index], *other)) {
                    side.push_back(*other);
                    other = unplaced.erase(other);
                } else {
                    ++other;
                }
            }
        }
        std::ranges::sort(side);
        sides_.push_back(std::move(side));
    }
    std::ranges::sort(sides_, [](const network_side& one, const network_side& other) {
        return one.size() != other.size() ? one.size() > other.size() : one < other;
    });
}

const network_side& cluster_map::own_side() const noexcept {
    return *std::ranges::find_if(sides_, [this](const network_side& side) {
        return std::ranges::binary_search(side, own_id_);
    });
}

bool cluster_map::has_device_vote(const network_side& side) const noexcept {
    return std::ranges::any_of(side, [&](std::uint32_t node_id) {
        const auto found = views_.find(node_id);
        return found != views_.end() && found->second != nullptr && found->second->has_device_vote;
    });
}

// Two nodes that accept each other here choose the same sides, so the result is transitive although
// each reads only the nodes that it hears.
std::map<std::uint32_t, node_pair> cluster_map::excluded() const {
    const network_side& own = own_side();
    network_side joined = own;
    std::map<std::uint32_t, node_pair> found;
    for (const network_side& side : sides_) {
        if (&side == &own) {
            continue;
        }
        if (const auto gap = gap_between(joined, side)) {
            for (const std::uint32_t node_id : side) {
                found.emplace(node_id, *gap);
            }
        } else {
            joined.append_range(side);
        }
    }
    return found;
}

const notes::path_entry* cluster_map::entry(std::uint32_t from, std::uint32_t to) const noexcept {
    const auto found = views_.find(from);
    return found == views_.end() || found->second == nullptr ? nullptr : found->second->find(to);
}

bool cluster_map::has_network(std::uint32_t one, std::uint32_t other) const noexcept {
    const notes::path_entry* const there = entry(one, other);
    const notes::path_entry* const back = entry(other, one);
    return (there != nullptr || back != nullptr) && (there == nullptr || there->*joins_) &&
           (back == nullptr || back->*joins_);
}

bool cluster_map::has_ring(std::uint32_t one, std::uint32_t other) const noexcept {
    const auto says = [&](notes::ring_offer offer) {
        const notes::path_entry* const there = entry(one, other);
        const notes::path_entry* const back = entry(other, one);
        return (there != nullptr && there->ring == offer) ||
               (back != nullptr && back->ring == offer);
    };
    // A view is missing for a moment after a start, or after a stall of a sealed volume.
    const auto is_mute = [this](std::uint32_t node_id) {
        const auto found = views_.find(node_id);
        return found != views_.end() && found->second == nullptr;
    };
    return !says(notes::ring_offer::no) &&
           (says(notes::ring_offer::yes) || is_mute(one) || is_mute(other));
}

std::optional<node_pair> cluster_map::gap_between(const network_side& one,
                                                  const network_side& other) const {
    for (const std::uint32_t here : one) {
        for (const std::uint32_t there : other) {
            if (!has_ring(here, there)) {
                return node_pair{here, there};
            }
        }
    }
    return std::nullopt;
}

}  // namespace diskhb::paths
