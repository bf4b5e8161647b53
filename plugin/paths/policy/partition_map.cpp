// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/partition_map.hpp"

#include <algorithm>

#include "plugin/paths/policy/likeness.hpp"

namespace diskhb::paths {
namespace {

struct partition {
    bool is_own = false;
    unsigned votes = 0;
    bool could_be_quorate = false;
};

// A node that is not heard may still run, so each doubt counts for the partition.
partition partition_of(const network_side& side, const config::path_rules& settings,
                       const view_map& views, const config::vote_count& votes) {
    partition found{std::ranges::binary_search(side, settings.node_id), settings.votes_of(side)};
    bool may_get_device = settings.arbiter == config::quorum_arbiter::disk;
    for (const std::uint32_t node_id : side) {
        const auto heard = views.find(node_id);
        const notes::path_view* const view = heard == views.end() ? nullptr : heard->second;
        may_get_device |= view == nullptr || !view->report || !is_lost(view->report->qnetd);
    }
    unsigned most = found.votes + (may_get_device ? votes.of_device : 0);
    if (settings.arbiter == config::quorum_arbiter::none && settings.tie_winner != 0) {
        ++most;  // auto_tie_breaker
    }
    found.could_be_quorate = most >= votes.needed;
    return found;
}

tie_rank rank_in_tie(const std::vector<partition>& all, const config::path_rules& settings,
                     const blame& blamed) {
    const unsigned most = std::ranges::max(all, {}, &partition::votes).votes;
    if (std::ranges::count_if(all, [&](const partition& each) {
            return each.votes == most && each.could_be_quorate;
        }) < 2) {
        return tie_rank::no_tie;
    }
    if (blamed.node_id == 0) {
        return tie_rank::unranked;
    }
    return blamed.node_id == settings.node_id ? tie_rank::worse : tie_rank::better;
}

}  // namespace

notes::split_report split_report_of(const notes::path_view* view) noexcept {
    return view != nullptr && view->report ? view->report->split.value_or(notes::split_report())
                                           : notes::split_report();
}

partition_map map_of(const config::path_rules& settings, const view_map& views,
                     const config::vote_count& votes, const blame& blamed,
                     config::proxmox_state proxmox) {
    const cluster_map map(settings.node_id, views, &notes::path_entry::is_reached);
    partition_map found;
    if (map.sides().size() == 1) {
        return found;
    }
    std::vector<partition> all;
    for (const network_side& side : map.sides()) {
        const partition& added = all.emplace_back(partition_of(side, settings, views, votes));
        found.could_others_go_on |= !added.is_own && added.could_be_quorate;
    }
    found.rank = rank_in_tie(all, settings, blamed);
    const auto uncarried = std::ranges::find_if(
        views, [](const auto& each) { return split_report_of(each.second).has_uncarried_subnet; });
    if (settings.needs_all_subnets(proxmox) && uncarried != views.end()) {
        found.verdict = split_verdict::uncarried_subnet;
        found.node_id = uncarried->first;
    } else if (const auto losing = node_losing_addresses(views, proxmox)) {
        found.verdict = split_verdict::unserved;
        found.node_id = *losing;
    } else if (!votes.may_be_ignored && std::ranges::none_of(all, &partition::could_be_quorate) &&
               !std::ranges::contains(views, nullptr, &view_map::value_type::second)) {
        found.verdict = split_verdict::none_has_quorum;
    } else if (const auto odd = odd_node(views, proxmox); !odd) {
        found.verdict = split_verdict::nodes_are_alike;
    } else {
        found.verdict =
            odd->has_lost_network ? split_verdict::unserved : split_verdict::no_evidence;
        found.node_id =
            odd->has_lost_network || blamed.node_id == 0 ? odd->node_id : blamed.node_id;
    }
    return found;
}

}  // namespace diskhb::paths
