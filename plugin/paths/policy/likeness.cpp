// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/likeness.hpp"

#include <algorithm>

namespace diskhb::paths {
namespace {

using notes::standing;

// Of two nodes, each has a loss if one has.
constexpr std::size_t nodes_for_shared_loss = 3;

struct shared_network {
    net::client_sign clients = net::client_sign::none;  // by any node
    bool has_storage = false;
    bool is_of_cluster = false;
    std::multimap<std::uint32_t, standing> nodes;
    std::optional<std::uint32_t> losing_addresses;
};

std::vector<shared_network> networks_in(const view_map& views) {
    std::vector<notes::network_key> keys;
    std::vector<shared_network> all;
    for (const auto& [node_id, view] : views) {
        if (view == nullptr || !view->report) {
            continue;
        }
        for (const notes::network_view& each : view->report->networks) {
            const std::size_t index =
                notes::find_counterpart(keys, each.key, *view->report).value_or(keys.size());
            if (index == keys.size()) {
                keys.push_back(each.key);
                all.emplace_back().is_of_cluster = each.key.is_of_cluster();
            }
            all[index].clients = std::max(all[index].clients, each.clients);
            all[index].has_storage |= each.has_storage;
            all[index].nodes.emplace(node_id, each.stands);
            if (each.loses_addresses &&
                (each.stands == standing::no_carrier || each.stands == standing::relayed)) {
                all[index].losing_addresses = node_id;
            }
        }
    }
    return all;
}

// On Proxmox VE, only guests fail over. Without any sign, clients must use Corosync's network.
std::vector<shared_network> networks_that_count(const view_map& views,
                                                config::proxmox_state proxmox) {
    auto all = networks_in(views);
    net::client_sign strongest = net::client_sign::none;
    for (const shared_network& each : all) {
        strongest = std::max(strongest, each.clients);
    }
    const auto least =
        proxmox == config::proxmox_state::none ? net::client_sign::possible : strongest;
    std::erase_if(all, [&](const shared_network& each) {
        return !each.has_storage &&
               (strongest == net::client_sign::none ? !each.is_of_cluster : each.clients < least);
    });
    return all;
}

bool are_alike(const std::multimap<std::uint32_t, standing>& nodes, std::size_t count) {
    const standing first = nodes.begin()->second;
    const bool is_shared_loss = first == standing::no_carrier || first == standing::silent ||
                                (first == standing::lossy && count >= nodes_for_shared_loss);
    return std::ranges::all_of(nodes, [&](const auto& each) {
        return is_shared_loss ? each.second == first : is_served(each.second);
    });
}

int gravity_of(standing one) noexcept {
    return one == standing::no_carrier ? 3 : one == standing::silent ? 2 : is_served(one) ? 0 : 1;
}

bool is_relayed_there(const notes::network_key& key, const notes::path_view* view) {
    if (view == nullptr || !view->report) {
        return false;
    }
    return std::ranges::any_of(view->report->networks, [&](const notes::network_view& each) {
        return each.stands == standing::relayed &&
               notes::find_counterpart({&key, 1}, each.key, *view->report);
    });
}

}  // namespace

// If each node hears the lowest one of the other partitions, the network joins all.
standing own_standing(const sensor::own_network& own, std::size_t index, const view_map& views,
                      const std::set<std::uint32_t>& apart, bool counts_relay) {
    if (!own.report || index >= own.contacts.size()) {
        return standing::unknown;
    }
    const sensor::network_contact& found = own.contacts[index];
    if (found.is_relayed && counts_relay) {
        return standing::relayed;
    }
    if (!found.is_lit) {
        return standing::no_carrier;
    }
    const auto is_lossy = [&](const auto& each) { return found.lossy.contains(each.first); };
    const auto lossy = static_cast<std::size_t>(std::ranges::count_if(views, is_lossy));
    if (lossy != 0 && lossy + 1 == views.size()) {
        return standing::lossy;
    }
    const auto lowest = std::ranges::find_if(apart, [&](std::uint32_t node_id) {
        return !is_relayed_there(own.report->networks[index].key, views.at(node_id));
    });
    if (found.is_silent && found.heard.empty() && lowest != apart.end()) {
        return standing::silent;
    }
    const bool hears = lowest == apart.end() || found.heard.contains(*lowest);
    return hears && found.is_fit ? standing::hears : standing::unknown;
}

std::optional<std::uint32_t> node_losing_addresses(const view_map& views,
                                                   config::proxmox_state proxmox) {
    for (const shared_network& each : networks_that_count(views, proxmox)) {
        if (each.losing_addresses) {
            return each.losing_addresses;
        }
    }
    return std::nullopt;
}

std::optional<unlike_node> odd_node(const view_map& views, config::proxmox_state proxmox) {
    auto networks = networks_that_count(views, proxmox);
    std::optional<std::pair<int, std::uint32_t>> worst;
    if (networks.empty()) {
        worst = {1, views.begin()->first};
    }
    for (shared_network& network : networks) {
        for (const auto& [node_id, view] : views) {
            if (!network.nodes.contains(node_id)) {
                network.nodes.emplace(node_id, split_report_of(view).of_rest);
            }
        }
        if (are_alike(network.nodes, views.size())) {
            continue;
        }
        for (const auto& [node_id, stands] : network.nodes) {
            if (!worst || gravity_of(stands) > worst->first) {
                worst = {gravity_of(stands), node_id};
            }
        }
    }
    return worst ? std::optional(unlike_node{worst->second, worst->first > 1}) : std::nullopt;
}

}  // namespace diskhb::paths
