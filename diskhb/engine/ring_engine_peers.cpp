// SPDX-License-Identifier: BSD-3-Clause
// The ring engine's list of peers, and their slots.
#include <algorithm>

#include "engine/ring_engine.hpp"

namespace diskhb::engine {

// Assigns each peer to the area that it is read from.
void ring_engine::set_peers(const std::vector<std::uint32_t>& peers,
                            const std::vector<receive_volume>& from) {
    DISKHB_ASSERT(from.size() == copies_.size());
    const std::lock_guard guard(incarnations_lock_);
    peers_.clear();
    for (const std::uint32_t id : peers) {
        const auto found = std::find_if(from.begin(), from.end(), [id](const auto& each) {
            return std::ranges::contains(each.nodes, id);
        });
        peers_[id] = found == from.end() ? 0 : 1 + static_cast<std::size_t>(found - from.begin());
    }
    bind_peers();
    update_receivers();
}

void ring_engine::on_slots(const format::slot_map& slots) noexcept {
    const std::lock_guard guard(incarnations_lock_);
    slots_seen_ = slots;
    if (bind_peers()) {
        update_receivers();
    }
}

// A peer keeps its slot until the volume shows that it has lost it: an empty or damaged block does
// not end the ring to a node that is running.
bool ring_engine::bind_peers() noexcept {
    bool has_changed = false;
    for (const auto& [id, area] : peers_) {
        const auto slot = slots_seen_.slot_of(id);
        const auto bound = directory_.slot_of(id);
        if (bound != format::no_slot && !slots_seen_.has_lost(id, bound)) {
            continue;
        }
        if (slot < slots() && slot != slot_) {
            directory_.bind(id, slot);
        } else if (bound != format::no_slot) {
            directory_.bind(0, bound);
        }
        has_changed = has_changed || directory_.slot_of(id) != bound;
    }
    return has_changed;
}

void ring_engine::update_receivers() {
    for_each_receiver(
        [&](std::size_t area, engine::receiver& each) { each.set_peers(peers_in(area)); });
}

std::vector<slotted_node> ring_engine::peers_in(std::size_t wanted) const {
    std::vector<slotted_node> found;
    for (const auto& [id, area] : peers_) {
        if (const auto slot = directory_.slot_of(id); area == wanted && slot != format::no_slot) {
            found.push_back({id, slot});
        }
    }
    return found;
}

std::string ring_engine::missing_slot() {
    const std::lock_guard guard(incarnations_lock_);
    for (const auto& [id, area] : peers_) {
        if (directory_.slot_of(id) == format::no_slot) {
            return format::no_slot_text(slots_seen_, id);
        }
    }
    return {};
}

std::optional<volume_loss> ring_engine::check_slot(const format::slot_map& slots) const {
    const std::uint32_t id = context_.options->node_id;
    if (!slots.has_lost(id, slot_)) {
        return std::nullopt;
    }
    return volume_loss{device::operation::read, errc::slot_reassigned,
                       format::lost_slot_text(id, slot_)};
}

std::vector<peer_status> ring_engine::peers(std::uint64_t now_ns) noexcept {
    std::vector<peer_status> read;
    const std::uint64_t our_end = flusher_.next_sequence();
    for_each_receiver([&](std::size_t, engine::receiver& each) {
        const auto some = each.peers(now_ns, our_end);
        read.insert(read.end(), some.begin(), some.end());
    });
    std::vector<peer_status> all;
    const std::lock_guard guard(incarnations_lock_);
    for (const auto& peer : peers_) {
        const auto found = std::find_if(
            read.begin(), read.end(), [&](const auto& each) { return each.node_id == peer.first; });
        all.push_back(found == read.end() ? peer_status() : *found);
        all.back().node_id = peer.first;
    }
    return all;
}

}  // namespace diskhb::engine
