// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/watch/alarm_gate.hpp"

#include <utility>

namespace diskhb::status {

std::optional<watch::interconnect_event> alarm_gate::take(watch::interconnect_event event) {
    using enum watch::interconnect_event_kind;
    auto& ids = event.node_ids;
    if (event.kind == network_back || event.kind == ring_back) {
        node_set& untold = event.kind == network_back ? network_lost_ : ring_lost_;
        std::erase_if(ids, [&](std::uint32_t node_id) { return untold.erase(node_id) != 0; });
        return ids.empty() ? std::nullopt : std::optional(std::move(event));
    }
    if (event.kind == network_lost) {
        network_lost_.insert(ids.begin(), ids.end());
    } else if (event.kind == ring_lost) {
        ring_lost_.insert(ids.begin(), ids.end());
    } else if (event.kind == on_ring) {
        on_ring_.insert(ids.begin(), ids.end());
    } else if (event.kind == cut_off) {
        is_cut_off_ = true;
    } else {
        return event;
    }
    return std::nullopt;
}

bool alarm_gate::is_waiting(const watch::interconnect_state& state) {
    const auto has_left = [&](std::uint32_t node_id) {
        return !std::ranges::contains(state.members, node_id);
    };
    std::erase_if(network_lost_, has_left);
    std::erase_if(ring_lost_, has_left);
    std::erase_if(on_ring_, [&](std::uint32_t node_id) {
        const auto node = std::ranges::find(state.others, node_id, &watch::node_view::node_id);
        return has_left(node_id) || node == state.others.end() || node->on_network ||
               !node->on_ring;
    });
    is_cut_off_ =
        is_cut_off_ && state.runs_on == watch::carrier::nothing && state.members.size() > 1;
    return is_cut_off_ || !network_lost_.empty() || !ring_lost_.empty() || !on_ring_.empty();
}

std::vector<watch::interconnect_event> alarm_gate::release(const watch::interconnect_state& state,
                                                           const proof_map& proofs) {
    using enum watch::interconnect_event_kind;
    const auto proof_of = [&](std::uint32_t node_id) {
        const auto found = proofs.find(node_id);
        return found == proofs.end() ? history::proven_loss() : found->second;
    };
    std::vector<watch::interconnect_event> events;
    const auto let_pass = [&](watch::interconnect_event_kind kind, node_set& held,
                              bool history::proven_loss::* path) {
        watch::interconnect_event event{kind, {}};
        std::ranges::copy_if(held, std::back_inserter(event.node_ids),
                             [&](std::uint32_t node_id) { return proof_of(node_id).*path; });
        if (std::erase_if(held, [&](auto node_id) { return proof_of(node_id).*path; }) != 0) {
            events.push_back(std::move(event));
        }
    };
    let_pass(network_lost, network_lost_, &history::proven_loss::network);
    let_pass(ring_lost, ring_lost_, &history::proven_loss::ring);
    let_pass(on_ring, on_ring_, &history::proven_loss::network);
    const bool misses_any = std::ranges::any_of(state.others, [&](const watch::node_view& node) {
        return node.is_member && proof_of(node.node_id).network;
    });
    if (misses_any && std::exchange(is_cut_off_, false)) {
        events.push_back({cut_off, {}});
    }
    return events;
}

}  // namespace diskhb::status
