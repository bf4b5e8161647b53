// SPDX-License-Identifier: BSD-3-Clause
#include "service_world.hpp"

#include <gtest/gtest.h>

namespace diskhb::paths_sim {

using diskhb::rules::manager_state;
using diskhb::rules::standby_action;

service_world::service_world(unsigned nodes, bool is_proxmox)
    : path_world(nodes), cluster{true, {}}, count_(nodes), is_proxmox_(is_proxmox) {
    knet_delay = 2s;
    if (nodes == 2) {
        votes.needed = 1;
        waits_for_all = true;
    }
    for (unsigned id = 1; id <= nodes; ++id) {
        rules(id).services = ringd::service_rule::by_host;
        ports[id] = ringd::port_state::gateway_answers;
        managers[id] = is_proxmox ? manager_state::proxmox : manager_state::pacemaker_busy;
        cluster.nodes.push_back({.node_id = id, .is_online = true, .runs_services = true});
    }
    live(20s);
}

void service_world::use_arbiter(ringd::quorum_arbiter arbiter, unsigned tie_winner) {
    votes = {count_ / 2 + 1, arbiter == ringd::quorum_arbiter::none ? 0U : 1U};
    waits_for_all = false;
    for (unsigned id = 1; id <= count_; ++id) {
        rules(id).arbiter = arbiter;
        rules(id).tie_winner = tie_winner;
        if (votes.of_device != 0) {
            with_vote.insert(id);
        }
    }
    live(1s);
}

void service_world::pull(unsigned node, ringd::port_state port) {
    pulled_.insert(node);
    network.set_all_of(node, count_, false);
    ports[node] = port;
}

void service_world::plug(unsigned node) {
    pulled_.erase(node);
    ports[node] = ringd::port_state::gateway_answers;
    for (unsigned other = 1; other <= count_; ++other) {
        if (other != node) {
            network.set(node, other, !pulled_.contains(other));
        }
    }
}

void service_world::kill(unsigned node) {
    pull(node);
    ring.set_all_of(node, count_, false);
    without_keeper.insert(node);
    managed(node) = {node};
}

void service_world::live(milliseconds duration) {
    for (const auto end = now() + duration; now() < end;) {
        run(100ms);
        unsigned giving_up = 0;
        for (unsigned id = 1; id <= count_; ++id) {
            giving_up += decision(id).blamed.gives_up ? 1 : 0;
            if (!is_proxmox_) {
                keep(id);
            }
        }
        ASSERT_LT(giving_up, count_) << "all sides give up their services";
    }
}

void service_world::keep(unsigned node) {
    if (without_keeper.contains(node)) {
        managers[node] = manager_state::pacemaker_silent;
        return;
    }
    const auto decided = keepers_[node].step(
        {node, rules(node).stop_deadline, decision(node).blamed.roles}, cluster, now());
    managers[node] = decided.own;
    for (const auto& [action, id] : decided.orders) {
        ++orders;
        if (action == standby_action::fence) {
            fenced.insert(id);
            kill(id);
        } else {
            managed(id).is_standby = managed(id).has_our_standby = action == standby_action::begin;
            managed(id).runs_services = !managed(id).is_standby || hanging.contains(id);
        }
    }
}

id_set service_world::in_standby() const {
    id_set found;
    for (const auto& each : cluster.nodes) {
        if (each.has_our_standby) {
            found.insert(each.node_id);
        }
    }
    return found;
}

id_set service_world::out() const {
    id_set found;
    for (unsigned id = 1; id <= count_; ++id) {
        const auto is_kept_out = [&](const auto& each) {
            const ringd::peer_choice& choice = each.second;
            return choice.gate != diskhb::rules::ring_gate::open &&
                   choice.cause.reason != ringd::closing_reason::by_other;
        };
        if (std::ranges::all_of(decision(id).peers, is_kept_out)) {
            found.insert(id);
        }
    }
    return found;
}

}  // namespace diskhb::paths_sim
