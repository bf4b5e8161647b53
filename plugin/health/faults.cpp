// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/faults.hpp"

namespace diskhb::health {

std::string fault::text(const watch::node_names& names) const {
    const auto name = watch::name_of_node(node, names);
    const auto peer = watch::name_of_node(other, names);
    switch (kind) {
        case fault_kind::absent:
            return name + " is not a member";
        case fault_kind::no_quorum:
            return name + " has no quorum";
        case fault_kind::broken_ring:
        case fault_kind::blind:
            return name + ": " + problem;
        case fault_kind::unheard:
            return name + " does not hear " + peer + " over the volume";
        case fault_kind::no_link:
            return name + " has no connection to " + peer + " over the ring";
        case fault_kind::no_network:
            return name + " has no network to " + peer;
        case fault_kind::lost_link:
            return name + " has no connection to " + peer + " over the ring " + problem;
        case fault_kind::late:
            return peer + " reads the writes of " + name + " later than read_deadline_ms allows";
        case fault_kind::no_vote:
            break;
    }
    return name + " has no vote of the quorum disk";
}

void fault_list::add(std::uint32_t node, const drill::view& seen) {
    using enum fault_kind;
    for (const auto& ring : seen.rings) {
        if (!ring.works) {
            add({broken_ring, node, 0, ring.problem});
        }
    }
    const bool has_ring = !seen.rings.empty();
    if (has_ring && std::ranges::none_of(seen.rings, &drill::ring_view::works)) {
        add({blind, node, 0, seen.rings.front().problem});
    }
    if (seen.corosync != watch::corosync_state::running) {
        return;
    }
    for (const auto& other : seen.others) {
        const auto judge = [&](fault_kind kind, bool works) {
            (works ? excluded_ : faults_).insert({kind, node, other.node_id});
        };
        judge(no_network, other.on_network);
        if (has_ring) {
            judge(no_link, other.on_ring);
            judge(unheard, std::ranges::contains(seen.heard, other.node_id));
        }
    }
}

bool fault_list::has(fault_kind kind, std::uint32_t node, std::uint32_t other) const {
    const auto found = faults_.lower_bound({kind, node, other});
    return found != faults_.end() && *found == fault{kind, node, other, found->problem};
}

std::vector<fault> fault_list::select(std::initializer_list<fault_kind> kinds) const {
    std::vector<fault> found;
    std::ranges::copy_if(faults_, std::back_inserter(found), [&](const fault& each) {
        return std::ranges::contains(kinds, each.kind);
    });
    return found;
}

answer fault_list::reach(std::uint32_t one, std::uint32_t other, fault_kind loss) const {
    const auto is_in = [&](const std::set<fault>& list) {
        return list.contains({loss, one, other}) || list.contains({loss, other, one});
    };
    return is_in(faults_) ? answer::no : is_in(excluded_) ? answer::yes : answer::unknown;
}

bool fault_list::lacks_spare(std::uint32_t node, std::uint32_t other) const {
    using enum fault_kind;
    return !has(no_network, node, other) &&
           (has(unheard, node, other) || has(no_link, node, other));
}

}  // namespace diskhb::health
