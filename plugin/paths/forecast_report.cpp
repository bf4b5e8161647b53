// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/forecast_report.hpp"

#include <fmt/format.h>

#include "plugin/paths/outlook.hpp"
#include "plugin/paths/policy/forecast.hpp"
#include "plugin/sensor/client_evidence.hpp"

namespace diskhb::paths {
namespace {

constexpr std::size_t networks_most = 8;

const char* why(foreseen_fault fault, foreseen_outcome outcome) {
    switch (outcome) {
        case foreseen_outcome::never_closes:
            return "the ring stays open in any split";
        case foreseen_outcome::nodes_are_alike:
            return fault == foreseen_fault::switches ? "all nodes have the same loss"
                   : fault == foreseen_fault::filter
                       ? "if the nodes hear each other where clients are"
                       : "if the nodes hear each other on the other networks";
        case foreseen_outcome::none_has_quorum:
            return "no part would have quorum without the ring";
        case foreseen_outcome::unranked:
            return "the quorum disk cannot tell which half the clients reach";
        case foreseen_outcome::relayed:
            return "if the relay proves itself";
        case foreseen_outcome::keeps_link:
            return "Corosync has another way";
        case foreseen_outcome::unserved:
            return fault == foreseen_fault::switches
                       ? "a lost carrier ends services; see diskhb check -v on each node"
                       : "clients may lose that node";
        case foreseen_outcome::no_proof:
            break;
    }
    return fault == foreseen_fault::filter
               ? "without a gateway that answers pings, nothing is proven"
               : "the nodes do not all have the same networks";
}

std::optional<view_map> views_in(const config::path_rules& settings, const path_outcome& now) {
    if (!now.decision.view) {
        return std::nullopt;
    }
    view_map views{{settings.node_id, &*now.decision.view}};
    for (const peer_sight& peer : now.input.peers) {
        if (!peer.is_beating()) {
            continue;
        }
        if (!peer.view || !reaches(now.decision.peers.at(peer.node_id).reasons.reach)) {
            return std::nullopt;
        }
        views.emplace(peer.node_id, &*peer.view);
    }
    return views.size() > 1 ? std::optional(views) : std::nullopt;
}

// The networks that fail together, by name: each by itself, and those that share a NIC.
std::map<std::string, std::vector<const sensor::network_facts*>> parts_of(
    const sensor::own_states& own) {
    std::map<std::string, std::vector<const sensor::network_facts*>> parts;
    std::map<int, std::vector<const sensor::network_facts*>> by_lower;
    for (const sensor::network_facts& each : own.networks) {
        const bool counts =
            each.cluster_link || sensor::has_clients(each, own.use) || each.has_storage;
        if (!counts || each.link.index == 0 || parts.size() == networks_most) {
            continue;
        }
        parts[each.link.name] = {&each};
        for (const int index : own.tables->stack_of(each.link.index)) {
            by_lower[index].push_back(&each);
        }
    }
    for (const auto& [index, networks] : by_lower) {
        const net::link_info link = own.tables->link(index);
        // One port of a bond does not take the bond with it.
        if (networks.size() > 1 && own.tables->link(link.master).kind != "bond") {
            parts[link.name] = networks;
        }
    }
    return parts;
}

}  // namespace

std::vector<control::forecast_row> forecast_of(const config::path_rules& settings,
                                               const path_outcome& now,
                                               const sensor::own_states& own, bool has_relay) {
    const auto views = views_in(settings, now);
    std::vector<control::forecast_row> rows;
    if (!views || !own.tables) {
        return rows;
    }
    const auto add = [&](std::string fault, const foreseen_case& what) {
        const auto outcome = foresee(what, settings, *views, now.input.votes, now.input.proxmox);
        // Without the relay, a node without a carrier serves no client anyway.
        const bool is_by_agent = outcome == foreseen_outcome::unserved &&
                                 now.carrier.may_be_watched() &&
                                 (what.fault == foreseen_fault::switches || what.has_relay);
        rows.push_back({std::move(fault), moves_nothing(outcome),
                        is_by_agent ? watcher_text(now.carrier) : why(what.fault, outcome)});
    };
    add("the switches reboot", {foreseen_fault::switches});
    for (const auto& [name, networks] : parts_of(own)) {
        foreseen_case what{foreseen_fault::carrier, {}, has_relay};
        bool has_any_clients = false;
        for (const sensor::network_facts* const each : networks) {
            what.lost.push_back(each->view.key);
            // In a mesh, the other cables of that link remain.
            if (each->cluster_link && each->fixed.empty()) {
                what.lost.pop_back();
            }
            has_any_clients |= sensor::has_clients(*each, own.use);
            what.has_relay &= !each->has_guests && !each->has_storage && !each->loses_own_addresses;
        }
        what.has_relay &= has_any_clients;
        add(fmt::format("this node loses {}", name), what);
    }
    add("Corosync's network blocks IP", {foreseen_fault::filter});
    return rows;
}

}  // namespace diskhb::paths
