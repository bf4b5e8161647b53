// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/episode_finder.hpp"

#include <algorithm>
#include <utility>

#include "plugin/paths/episode/pair_signs.hpp"
#include "plugin/paths/episode/repair_proof.hpp"

namespace diskhb::paths {
namespace {

bool supersedes(const sighting& later, const sighting& gone) {
    using enum episode_kind;
    const bool shares_node = later.node == gone.node || gone.others.contains(later.node);
    switch (gone.kind) {
        case nic_failed:
            return later.kind == gone.kind && shares_node && later.network == gone.network;
        case network_split:
            return shares_node && (later.kind == nic_failed || later.kind == gone.kind);
        case volume_lost:
        case daemon_silent:
        case node_lost:
            return later.kind == node_lost && shares_node;
        case on_ring:
        case duplicates:
        case peers_on_ring:
        case relay:
            return shares_node && (later.kind == ring_closed || later.kind == ring_stands_back);
        case unknown:
        case network_faulty:
        case links_down:
        case quorum_lost:
        case node_left:
        case ring_closed:
        case ring_stands_back:
        case standby:
        case fencing:
        case resources_stopped:
        case failures_cleaned:
            break;
    }
    return false;
}

}  // namespace

std::vector<sighting> episode_finder::step(const episode_input& input, episode_time now) {
    started_at_ = started_at_.value_or(now);
    follow_lives(input, now);
    const scene seen(input, lives_, now);
    signs_.begin_step(now);
    nics_.step(seen, now - *started_at_, signs_);
    add_pair_signs(seen, signs_);
    nodes_.step(seen, signs_);
    auto all = signs_.end_step([&](const sighting& gone) { return end_of(seen, gone); });
    for (const sighting& each : all) {
        nics_.take_end(each);
    }
    return all;
}

void episode_finder::follow_lives(const episode_input& input, episode_time now) {
    auto former = std::exchange(lives_, {});
    const auto keep = [&](std::uint32_t node_id) {
        lives_[node_id] = former.try_emplace(node_id, now).first->second;
    };
    if (input.paths.has_corosync || input.has_host_list) {
        keep(input.rules.node_id);
    }
    for (const peer_sight& peer : input.paths.peers) {
        if (std::exchange(incarnations_[peer.node_id], peer.incarnation) != peer.incarnation) {
            former.erase(peer.node_id);
        }
        if (scene::shows_life(input, peer)) {
            keep(peer.node_id);
        }
    }
}

std::optional<episode_end> episode_finder::end_of(const scene& seen, const sighting& gone) const {
    const auto is_successor = [&](const sighting& each) {
        return each.seen_at == seen.now && supersedes(each, gone);
    };
    if (signs_.was_in_force(episode_time(0), is_successor) || is_of_deleted_nic(seen, gone)) {
        return episode_end::superseded;
    }
    const auto runs = [&](std::uint32_t node_id) { return seen.runs(node_id); };
    bool is_seen =
        runs(gone.node) && (gone.others.empty() || std::ranges::any_of(gone.others, runs));
    if (gone.kind == episode_kind::node_lost) {
        const auto is_member = [&](std::uint32_t node_id) { return seen.is_member(node_id); };
        is_seen = is_member(gone.node) && std::ranges::all_of(gone.others, is_member);
    } else if (gone.kind == episode_kind::nic_failed || gone.kind == episode_kind::volume_lost ||
               gone.kind == episode_kind::daemon_silent) {
        // These need no Corosync.
        const peer_sight* const peer = seen.peer(gone.node);
        const bool is_back = peer != nullptr && peer->is_beating() &&
                             (gone.kind != episode_kind::nic_failed || peer->answering != 0);
        is_seen |= gone.node == seen.own_id || is_back;
    } else if (gone.kind == episode_kind::ring_closed) {
        is_seen = true;
    }
    if (!is_seen || is_repaired(seen, gone)) {
        return is_seen ? episode_end::over : episode_end::unknown;
    }
    // Without a proof of its repair, the fault has only changed.
    const bool may_come = seen.now - gone.seen_at < nic_signs::recovery;
    return may_come ? std::nullopt : std::optional(episode_end::superseded);
}

}  // namespace diskhb::paths
