// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/standby_policy.hpp"

#include <algorithm>

namespace diskhb::rules {
namespace {

// Without STONITH, a node that has withdrawn the ring is alone in its membership. The others then
// run the services, although its Pacemaker has lost them.
bool is_out_of_sight(const managed_cluster& cluster, const managed_node& node) {
    return node.is_lost && !cluster.can_fence;
}

bool can_take_over(const node_roles& seen, const managed_cluster& cluster) {
    return std::ranges::any_of(cluster.nodes, [&](const managed_node& each) {
        return seen.of(each.node_id) == node_role::sound &&
               (each.is_online || is_out_of_sight(cluster, each)) && !each.is_standby &&
               !each.is_in_maintenance && !each.is_joining;
    });
}

// A diskhbd that restarts makes roles unknown for a moment, and that must move nothing back.
bool is_fault_over(node_role role, const managed_node& node) {
    return role == node_role::unknown ? !node.is_online : !gives_up(role);
}

bool is_planned(const managed_node& node) {
    return node.is_moving || (node.is_standby && !node.has_our_standby);
}

// Nobody fences a node for a planned stop. diskhbd must learn that, since the stop may need the
// network.
manager_state own_state(const managed_cluster& cluster, const managed_node& node, bool must_empty,
                        bool has_deadline) {
    if (must_empty && node.runs_services && is_planned(node)) {
        return manager_state::pacemaker_unfenced;
    }
    if (!must_empty || !has_deadline) {
        return manager_state::pacemaker_settled;
    }
    return cluster.can_fence ? manager_state::pacemaker_busy : manager_state::pacemaker_unfenced;
}

bool is_first_sound_node(const node_roles& seen, const managed_cluster& cluster) {
    return std::ranges::none_of(cluster.nodes, [&](const managed_node& each) {
        return each.node_id < seen.own_id && each.is_online && !each.has_our_standby &&
               seen.of(each.node_id) == node_role::sound;
    });
}

bool requires_emptying(empty_reason reason) {
    using enum empty_reason;
    return reason == cut_off || reason == recovering || reason == stop_outlasts_role;
}

bool ends_standby(order_reason reason) {
    using enum order_reason;
    return reason == homeless_service || reason == successor_gone || reason == fault_over;
}

}  // namespace

standby_decision standby_policy::step(const node_roles& seen, const managed_cluster& cluster,
                                      time now) {
    standby_decision decision;
    auto former = std::exchange(wanted_since_, {});
    const auto want = [&](standby_order order, bool is_responsible) {
        const time since = former.try_emplace(order, now).first->second;
        wanted_since_[order] = since;
        if (is_responsible || now - since >= stand_in_after) {
            decision.orders.push_back(order);
        }
    };
    follow_roles(seen, now);
    std::erase_if(deadlines_, [&](const auto& each) {
        return std::ranges::count(cluster.nodes, each.first, &managed_node::node_id) == 0;
    });
    const bool is_in_the_way = follow_homeless(seen, cluster, now);
    for (const managed_node& node : cluster.nodes) {
        const bool is_own = node.node_id == seen.own_id;
        const bool was_due = node.has_our_standby && now < lost_until_[node.node_id];
        const bool is_due = seen.of(node.node_id) == node_role::cut_off;
        const auto limit =
            follow_deadline(node, (is_due || was_due) && can_take_over(seen, cluster), now);
        const auto empty = why_empty(seen, cluster, node, now);
        const auto order = why_order(seen, cluster, node, empty, is_own && is_in_the_way, now);
        const auto fence = why_fence(seen, cluster, node.node_id, empty, now);
        decision.reasons.push_back({node.node_id, empty, order, limit, fence});
        if (order == order_reason::cut_off) {
            // A start of Pacemaker erases the standby, which must be back before the node joins.
            want({standby_action::begin, node.node_id},
                 is_own || !node.is_online || node.is_joining);
        } else if (ends_standby(order)) {
            want({standby_action::end, node.node_id}, is_own);
        }
        if (is_own) {
            decision.own =
                own_state(cluster, node, requires_emptying(empty), limit == deadline_reason::runs);
        } else if (fence == fence_reason::overdue) {
            deadline& running = deadlines_.at(node.node_id);
            ++running.attempts;
            running.ask_at = time::max();
            decision.orders.emplace_back(standby_action::fence, node.node_id);
        }
    }
    return decision;
}

void standby_policy::note_losses(const network_outlook& outlook, time now) {
    is_on_ring_ = outlook.nodes_on_ring != 0;
    if (!outlook.roles || outlook.nodes_on_ring == 0) {
        return;
    }
    for (const auto& [node_id, role] : outlook.roles->roles) {
        if (role == node_role::apart || role == node_role::cut_off) {
            lost_until_[node_id] = now + loss_lasts;
        }
    }
}

void standby_policy::rest() {
    auto losses = std::move(lost_until_);
    *this = {};
    lost_until_ = std::move(losses);
}

void standby_policy::end_fencing(std::uint32_t node_id, bool has_succeeded, time now) {
    if (const auto found = deadlines_.find(node_id); found != deadlines_.end()) {
        found->second.ask_at = now + (has_succeeded ? fencing_lasts : fence_again_after);
    }
}

void standby_policy::follow_roles(const node_roles& seen, time now) {
    for (const auto& [node_id, role] : seen.roles) {
        if (role != node_role::unknown) {
            sound_until_[node_id] = role == node_role::sound ? now + role_lasts : now;
            heard_at_[node_id] = now;
        }
    }
}

// Maintenance ends no standby, since a node keeps its services in it.
bool standby_policy::has_successor(const node_roles& seen, const managed_cluster& cluster,
                                   time now) const {
    return std::ranges::any_of(cluster.nodes, [&](const managed_node& each) {
        const auto heard = sound_until_.find(each.node_id);
        const bool lives_on =
            is_out_of_sight(cluster, each) && heard != sound_until_.end() && now < heard->second;
        return (each.is_online || lives_on) && !each.is_standby && !gives_up(seen.of(each.node_id));
    });
}

empty_reason standby_policy::why_empty(const node_roles& seen, const managed_cluster& cluster,
                                       const managed_node& node, time now) {
    const node_role role = seen.of(node.node_id);
    if (!can_take_over(seen, cluster)) {
        return empty_reason::no_successor;
    }
    if (node.is_in_maintenance) {
        return empty_reason::in_maintenance;
    }
    if (role == node_role::cut_off) {
        return empty_reason::cut_off;
    }
    const time unheard_for = now - heard_at_.try_emplace(node.node_id, now).first->second;
    if (!node.has_our_standby && !deadlines_.contains(node.node_id)) {
        return empty_reason::not_affected;
    }
    if (role == node_role::recovering) {
        return empty_reason::recovering;
    }
    // A network that returns does not end the outage of a service that is being stopped. A member
    // that has long been without the ring has a network too.
    const bool has_network =
        role == node_role::sound || (node.is_online && unheard_for > seen.lost_after);
    if (has_network && node.is_stopping && cluster.can_fence) {
        return empty_reason::stop_outlasts_role;
    }
    return empty_reason::role_over;
}

order_reason standby_policy::why_order(const node_roles& seen, const managed_cluster& cluster,
                                       const managed_node& node, empty_reason empty,
                                       bool is_in_the_way, time now) const {
    if (empty == empty_reason::cut_off && !node.is_standby) {
        return order_reason::cut_off;
    }
    if (is_in_the_way) {
        return order_reason::homeless_service;
    }
    if (!node.has_our_standby) {
        return order_reason::no_standby_of_ours;
    }
    if (requires_emptying(empty)) {
        return order_reason::still_emptying;
    }
    if (!has_successor(seen, cluster, now)) {
        return order_reason::successor_gone;
    }
    if (is_fault_over(seen.of(node.node_id), node)) {
        return order_reason::fault_over;
    }
    return order_reason::fault_lasts;
}

// Only the node itself can tell that it is no longer worse off: to a node that it reaches over a
// lossy network, it seems to recover, and it would begin its standby again.
bool standby_policy::follow_homeless(const node_roles& seen, const managed_cluster& cluster,
                                     time now) {
    const auto own = std::ranges::find(cluster.nodes, seen.own_id, &managed_node::node_id);
    const bool is_ready = own != cluster.nodes.end() && own->has_our_standby && !own->runs_services;
    const bool has_network = seen.of(seen.own_id) == node_role::recovering && !is_on_ring_ &&
                             can_take_over(seen, cluster);
    if (!cluster.has_homeless_service || !is_ready || !has_network) {
        homeless_since_.reset();
        return false;
    }
    homeless_since_ = homeless_since_.value_or(now);
    return now - *homeless_since_ >= homeless_after;
}

// Only a loss that this node has seen begins a deadline: a node's own word is not enough to fence
// it. A fault of the successor ends the standby, but not a stop that the standby has begun.
deadline_reason standby_policy::follow_deadline(const managed_node& node, bool is_due, time now) {
    const bool is_same_stop = now < std::exchange(stopping_until_[node.node_id],
                                                  node.is_stopping ? now + stop_lasts : now);
    const auto drop = [&](deadline_reason reason) {
        deadlines_.erase(node.node_id);
        return reason;
    };
    if (!node.runs_services) {
        return drop(deadline_reason::no_services);
    }
    if (node.is_in_maintenance) {
        return drop(deadline_reason::in_maintenance);
    }
    if (is_planned(node)) {
        return drop(deadline_reason::planned);
    }
    const bool lasts =
        is_due || node.has_our_standby || (is_same_stop && !node.is_standby && node.is_stopping);
    if (!lasts) {
        return drop(deadline_reason::no_standby);
    }
    if (!is_due && !deadlines_.contains(node.node_id)) {
        return deadline_reason::loss_unseen;
    }
    deadlines_.try_emplace(node.node_id, deadline{now});
    return deadline_reason::runs;
}

fence_reason standby_policy::why_fence(const node_roles& seen, const managed_cluster& cluster,
                                       std::uint32_t node_id, empty_reason empty, time now) const {
    if (node_id == seen.own_id) {
        return fence_reason::own_node;
    }
    if (!deadlines_.contains(node_id)) {
        return fence_reason::no_deadline;
    }
    if (!requires_emptying(empty)) {
        return fence_reason::need_not_empty;
    }
    if (!cluster.can_fence) {
        return fence_reason::stonith_disabled;
    }
    if (!cluster.has_quorum) {
        return fence_reason::no_quorum;
    }
    if (seen.of(seen.own_id) != node_role::sound) {
        return fence_reason::not_sound;
    }
    const deadline& running = deadlines_.at(node_id);
    const time wait = is_first_sound_node(seen, cluster) ? time{0} : stand_in_after;
    if (now - running.since < seen.deadline + wait) {
        return fence_reason::still_waiting;
    }
    if (now < running.ask_at) {
        return fence_reason::has_asked;
    }
    if (running.attempts >= cluster.fence_attempts) {
        return fence_reason::attempts_used;
    }
    return fence_reason::overdue;
}

}  // namespace diskhb::rules
