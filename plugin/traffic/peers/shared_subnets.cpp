// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/shared_subnets.hpp"

#include <algorithm>

namespace diskhb::traffic {

namespace {

constexpr unsigned list_repeats = 3;
constexpr unsigned steps_per_list_repeat = 10;

// Each question is a broadcast, so they are rare unless one has got no answer.
bool is_arp_due(const shared_subnet& pair, bool is_calm) {
    if (pair.proof == subnet_proof::none) {
        return pair.age % (pair.age < 50 ? 10 : 300) == 0 && pair.mac != net::mac_address();
    }
    return pair.proof == subnet_proof::arp &&
           ((pair.arp_missed != 0 && !pair.is_silent()) || pair.age % (is_calm ? 10 : 3) == 0);
}

}  // namespace

void shared_subnets::take_own(surroundings now) {
    around_ = std::move(now);
    std::erase_if(nodes_, [&](const auto& each) { return !around_.nodes.contains(each.first); });
    for (const std::uint32_t node_id : around_.nodes) {
        nodes_.try_emplace(node_id);
    }
    pair_up();
}

void shared_subnets::take_list(std::uint32_t node_id, subnet_list list) {
    const auto found = nodes_.find(node_id);
    if (found == nodes_.end()) {
        return;
    }
    other_node& node = found->second;
    if (list.asks) {
        node.untold_for = list_interval;
    }
    node.unheard_for = 0;
    node.list = std::move(list);
    pair_up();
}

void shared_subnets::tell_all() {
    for (auto& [node_id, node] : nodes_) {
        node.untold_for = list_interval;
        node.repeats_left = list_repeats;
    }
}

void shared_subnets::take_probe(const net::ip_address& address) {
    if (const auto found = pairs_.find(address); found != pairs_.end()) {
        revision_ += found->second.proof != subnet_proof::probe ? 1 : 0;
        found->second.proof = subnet_proof::probe;
    }
}

void shared_subnets::take_arp(const net::ip_address& address, const net::mac_address& mac) {
    const auto found = pairs_.find(address);
    if (found != pairs_.end() && found->second.mac == mac) {
        revision_ += found->second.proof == subnet_proof::none ? 1 : 0;
        found->second.proof = std::max(found->second.proof, subnet_proof::arp);
        found->second.arp_missed = 0;
    }
}

void shared_subnets::remember(const net::ip_address& address, const shared_subnet& pair) {
    pairs_.emplace(address, pair);
    ++revision_;
}

const subnet_list* shared_subnets::list_of(std::uint32_t node_id) const {
    const auto found = nodes_.find(node_id);
    if (found == nodes_.end()) {
        return nullptr;
    }
    const auto& list = found->second.list;
    return list ? &*list : nullptr;
}

void shared_subnets::pair_up() {
    ++revision_;
    for (auto& [address, pair] : pairs_) {
        pair.is_listed = false;
    }
    std::map<net::ip_address, unsigned> owners;
    for (const auto& [node_id, node] : nodes_) {
        for (const subnet_entry& each : node.list.value_or(subnet_list()).entries) {
            ++owners[each.address];
        }
    }
    for (const auto& [node_id, node] : nodes_) {
        for (const subnet_entry& each : node.list.value_or(subnet_list()).entries) {
            if (owners[each.address] == 1) {
                add_pair(node_id, each);
            }
        }
    }
    std::erase_if(pairs_, [&](const auto& each) { return is_obsolete(each.first, each.second); });
}

void shared_subnets::add_pair(std::uint32_t node_id, const subnet_entry& theirs) {
    const auto own = std::ranges::find_if(around_.own, [&](const own_subnet& each) {
        return each.entry.subnet().contains(theirs.address) &&
               theirs.subnet().contains(each.entry.address);
    });
    if (own == around_.own.end()) {
        return;
    }
    shared_subnet& pair = pairs_[theirs.address];
    if (pair.node_id != node_id || pair.source != own->entry.address) {
        pair = {node_id, own->entry.address};
    }
    pair.mac = theirs.mac;
    pair.is_listed = true;
}

bool shared_subnets::is_obsolete(const net::ip_address& address, const shared_subnet& pair) const {
    const auto is_own = [&](const net::ip_address& one) {
        return std::ranges::any_of(around_.own,
                                   [&](const auto& each) { return each.entry.address == one; });
    };
    const auto node = nodes_.find(pair.node_id);
    if (node == nodes_.end() || !is_own(pair.source) || is_own(address) ||
        around_.local.contains(address) || around_.configured.contains(address) ||
        around_.configured.contains(pair.source)) {
        return true;
    }
    const bool is_withdrawn = node->second.list || node->second.unheard_for >= list_lifetime;
    return !pair.is_listed &&
           (pair.proof == subnet_proof::none || (is_withdrawn && calm_for_ >= drop_after_calm));
}

bool shared_subnets::is_list_due(other_node& node) {
    const bool repeats = node.repeats_left != 0;
    if (++node.untold_for < (repeats ? steps_per_list_repeat : list_interval)) {
        return false;
    }
    node.untold_for = 0;
    node.repeats_left -= repeats ? 1 : 0;
    return true;
}

shared_subnets::actions shared_subnets::step(const std::set<std::uint32_t>& beating, bool is_calm) {
    calm_for_ = is_calm ? std::min(calm_for_ + 1, drop_after_calm + 1) : 0;
    bool has_changed = calm_for_ == drop_after_calm;
    actions todo;
    for (auto& [node_id, node] : nodes_) {
        if (!beating.contains(node_id)) {
            continue;
        }
        if (node.unheard_for < list_lifetime && ++node.unheard_for == list_lifetime) {
            node.list.reset();
            has_changed = true;
        }
        if (is_list_due(node)) {
            todo.tell.push_back(node_id);
        }
    }
    if (has_changed) {
        pair_up();
    }
    for (auto& [address, pair] : pairs_) {
        if (beating.contains(pair.node_id) && is_arp_due(pair, is_calm)) {
            pair.arp_missed = std::min(pair.arp_missed + 1, sensor::network_judge::lost_after);
            todo.ask_by_arp.push_back(address);
        }
        ++pair.age;
    }
    return todo;
}

}  // namespace diskhb::traffic
