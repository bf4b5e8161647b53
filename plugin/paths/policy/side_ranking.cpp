// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/side_ranking.hpp"

#include <algorithm>
#include <array>

namespace diskhb::paths {
namespace {

using net::client_sign;
using notes::network_state;

int merit_of(notes::port_state port) noexcept {
    constexpr std::array merits{2, 0, 1, 3};
    return merits[static_cast<std::size_t>(port)];
}

shortfall lack_by_summary(const side_evidence& side, const side_evidence& other) noexcept {
    if (side.has_lost_other_network != other.has_lost_other_network) {
        return side.has_lost_other_network ? shortfall::silent : shortfall::none;
    }
    if (side.port == notes::port_state::no_carrier && other.port != notes::port_state::no_carrier) {
        return shortfall::no_carrier;
    }
    return side.port == notes::port_state::gateway_lost &&
                   other.port == notes::port_state::gateway_answers
               ? shortfall::gateway
               : shortfall::none;
}

// A loss that both share counts against neither, and neither does a lack of evidence.
shortfall lack_of(const side_evidence::network& one, const side_evidence::network& other) noexcept {
    if (one.state < other.state && one.state != network_state::unknown) {
        constexpr std::array lacks{shortfall::no_carrier, shortfall::silent, shortfall::filtered,
                                   shortfall::none, shortfall::gateway};
        return lacks[static_cast<std::size_t>(one.state)];
    }
    // Between its rare answers, a lossy network is unknown.
    const bool is_far_less = one.answered_percent + 33 <= other.answered_percent;
    return is_far_less && other.state >= one.state && other.state > network_state::unknown
               ? shortfall::lossy
               : shortfall::none;
}

}  // namespace

side_ranking::side_ranking(const config::path_rules& settings,
                           const std::map<std::uint32_t, const notes::path_view*>& views,
                           bool is_drill)
    : settings_(settings), is_drill_(is_drill) {
    const cluster_map map(settings.node_id, views, &notes::path_entry::is_reached);
    for (const network_side& side : map.sides()) {
        side_evidence& found = sides_.emplace_back();
        found.votes = settings.votes_of(side);
        living_ += found.votes;
        for (const std::uint32_t node_id : side) {
            if (const auto view = views.find(node_id); view != views.end()) {
                add(node_id, *view->second, found);
            }
        }
    }
    // Clients use some network. Without any sign, it must be Corosync's.
    const bool has_signs =
        std::ranges::any_of(ranks_, [](auto each) { return each != client_sign::none; });
    for (std::size_t index = 0; index < keys_.size(); ++index) {
        if (keys_[index].is_of_cluster()) {
            ranks_[index] = has_signs ? ranks_[index] : client_sign::possible;
            is_cluster_with_clients_ |= ranks_[index] != client_sign::none;
        }
    }
}

void side_ranking::add(std::uint32_t node_id, const notes::path_view& view, side_evidence& side) {
    side.heard.push_back(node_id);
    side.port = std::ranges::max(side.port, view.port, {}, merit_of);
    side.has_device_vote |= view.has_device_vote;
    side.has_lost_other_network &= view.has_lost_other_network;
    side.is_newcomer &= view.is_newcomer;
    if (!view.report) {
        has_reports_ = false;
        return;
    }
    side.has_device |= view.has_device_vote && !is_lost(view.report->qnetd);
    side.hears_qnetd |= view.report->qnetd == network_state::answers;
    for (const notes::network_view& each : view.report->networks) {
        const std::size_t index =
            notes::find_counterpart(keys_, each.key, *view.report).value_or(keys_.size());
        if (index == keys_.size()) {
            keys_.push_back(each.key);
            ranks_.push_back(client_sign::none);
        }
        ranks_[index] = std::max(ranks_[index], each.clients);
        const side_evidence::network found{each.state, each.answered_percent};
        auto& best = side.networks.try_emplace(index, found).first->second;
        best = std::max(best, found);
    }
}

const side_evidence& side_ranking::of(std::uint32_t node_id) const {
    return *std::ranges::find_if(
        sides_, [&](const auto& each) { return std::ranges::contains(each.heard, node_id); });
}

const side_evidence* side_ranking::above(const side_evidence& side) const {
    const auto found =
        std::ranges::find_if(sides_, [&](const auto& each) { return is_better(each, side); });
    return found == sides_.end() ? nullptr : &*found;
}

const side_evidence* side_ranking::below(const side_evidence& side) const {
    const auto found =
        std::ranges::find_if(sides_, [&](const auto& each) { return is_better(side, each); });
    return found == sides_.end() ? nullptr : &*found;
}

// The gravest on the networks of this rank that both sides have.
shortfall side_ranking::lack_on(client_sign rank, const side_evidence& side,
                                const side_evidence& other) const {
    std::optional<shortfall> gravest;
    for (const auto& [index, ours] : side.networks) {
        const auto theirs = other.networks.find(index);
        const bool counts = rank != client_sign::none || keys_[index].is_of_cluster();
        if (ranks_[index] != rank || theirs == other.networks.end() || !counts) {
            continue;
        }
        if (const shortfall lack = lack_of(ours, theirs->second); lack != shortfall::none) {
            gravest = std::min(gravest.value_or(lack), lack);
        }
    }
    return gravest.value_or(shortfall::none);
}

side_ranking::comparison side_ranking::by_networks(const side_evidence& left,
                                                   const side_evidence& right) const {
    if (!has_reports_) {
        return {lack_by_summary(left, right), lack_by_summary(right, left)};
    }
    for (const client_sign rank : {client_sign::certain, client_sign::possible}) {
        const comparison found{lack_on(rank, left, right), lack_on(rank, right, left)};
        if (found.left != shortfall::none || found.right != shortfall::none) {
            return found;
        }
    }
    // This sets only the mark.
    if (is_cluster_with_clients_) {
        return {};
    }
    return {lack_on(client_sign::none, left, right), lack_on(client_sign::none, right, left)};
}

// When a switch fails, the votes of a qnetd that cannot be asked end one after the other.
bool side_ranking::lacks_device(const side_evidence& side, const side_evidence& other) const {
    const bool may_end_too = settings_.arbiter != config::quorum_arbiter::disk &&
                             !other.hears_qnetd &&
                             merit_of(other.port) < merit_of(notes::port_state::unknown);
    return has_reports_ && !side.has_device && other.has_device && !may_end_too;
}

// The first port that a switch brings back must not draw all services to its node.
bool side_ranking::could_be_the_cluster(const side_evidence& side) const {
    return 2 * side.votes >= living_ ||
           (side.has_device_vote &&
            std::ranges::count(sides_, true, &side_evidence::has_device_vote) == 1);
}

bool side_ranking::is_better(const side_evidence& left, const side_evidence& right) const {
    if (settings_.is_majority(right.votes) || !could_be_the_cluster(left)) {
        return false;
    }
    const comparison found = by_networks(left, right);
    const bool wins_by_networks = !found.is_even() && found.right != shortfall::none;
    if (is_drill_ || wins_by_networks) {
        return wins_by_networks;
    }
    if (settings_.is_majority(left.votes) || !found.is_even()) {
        return settings_.is_majority(left.votes);
    }
    if (lacks_device(right, left) || lacks_device(left, right)) {
        return lacks_device(right, left);
    }
    // Without the ring, a newcomer would not have joined, and so would have got no service.
    return std::pair(left.votes, !left.is_newcomer) > std::pair(right.votes, !right.is_newcomer);
}

shortfall side_ranking::shortfall_of(const side_evidence& worse,
                                     const side_evidence& better) const {
    const comparison found = by_networks(worse, better);
    if (!found.is_even()) {
        return found.left;
    }
    return lacks_device(worse, better) ? shortfall::quorum_device : shortfall::none;
}

}  // namespace diskhb::paths
