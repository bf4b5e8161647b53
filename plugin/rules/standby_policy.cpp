// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/rules/standby_policy.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::rules {
namespace {

bool can_take_over(const node_roles& seen, const managed_cluster& cluster, node_role role) {
    return std::ranges::any_of(cluster.nodes, [&](const managed_node& each) {
        return seen.of(each.node_id) == role && each.is_online && !each.is_standby &&
               !each.is_in_maintenance && !each.is_joining;
    });
}

bool must_empty(const node_roles& seen, const managed_cluster& cluster, const managed_node& node) {
    return seen.of(node.node_id) == node_role::cut_off && !node.is_in_maintenance &&
           can_take_over(seen, cluster, node_role::sound);
}

// A diskhbd that restarts makes roles unknown for a moment, and that must move nothing back. Nor
// must maintenance, in which a node keeps its services.
bool must_end_standby(const node_roles& seen, const managed_cluster& cluster,
                      const managed_node& node) {
    const node_role role = seen.of(node.node_id);
    const bool has_successor = std::ranges::any_of(cluster.nodes, [&](const managed_node& each) {
        return each.is_online && !each.is_standby && !gives_up(seen.of(each.node_id));
    });
    return !has_successor || (role == node_role::unknown ? !node.is_online : !gives_up(role));
}

bool is_first_sound_node(const node_roles& seen, const managed_cluster& cluster) {
    return std::ranges::none_of(cluster.nodes, [&](const managed_node& each) {
        return each.node_id < seen.own_id && each.is_online &&
               seen.of(each.node_id) == node_role::sound;
    });
}

}  // namespace

standby_decision standby_policy::step(const node_roles& seen, const managed_cluster& cluster,
                                      time now) {
    standby_decision decision;
    auto former = std::exchange(wanted_since_, {});
    const auto want = [&](standby_order order, bool is_responsible, time wait) {
        const time since = former.try_emplace(order, now).first->second;
        wanted_since_[order] = since;
        decision.is_waiting = true;
        if (now - since >= wait + (is_responsible ? time{0} : stand_in_after)) {
            decision.orders.push_back(order);
        }
    };
    const bool may_fence = cluster.can_fence && seen.of(seen.own_id) == node_role::sound;
    for (const managed_node& node : cluster.nodes) {
        const bool is_own = node.node_id == seen.own_id;
        const bool is_due = must_empty(seen, cluster, node);
        // A start of Pacemaker erases the standby, which must be back before the node has joined.
        const bool is_away = !node.is_online || node.is_joining;
        decision.is_waiting |= is_due && is_away;
        if (is_due && !node.is_standby) {
            want({standby_action::begin, node.node_id}, is_own || is_away, {});
        } else if (node.has_our_standby && must_end_standby(seen, cluster, node)) {
            want({standby_action::end, node.node_id}, is_own, {});
        }
        const bool is_busy = node.runs_services && is_due;
        if (is_busy && may_fence) {
            want({standby_action::fence, node.node_id}, is_first_sound_node(seen, cluster),
                 seen.deadline);
        }
        if (is_own && !is_busy) {
            decision.own = manager_state::pacemaker_settled;
        }
    }
    return decision;
}

}  // namespace diskhb::rules
