// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/split_evidence.hpp"

#include <algorithm>

namespace diskhb::ringd {
namespace {

using rules::client_reach;

struct partition {
    bool is_own = false;
    unsigned votes = 0;
    bool could_be_quorate = false;
    bool has_carrier = false;                // on a network of Corosync
    client_reach best = client_reach::lost;  // of its nodes
};

// A node that is not heard may still run, so each doubt counts for the partition.
partition partition_of(const network_side& side, const path_rules& settings, const view_map& views,
                       const vote_count& votes) {
    partition found{std::ranges::binary_search(side, settings.node_id), settings.votes_of(side)};
    bool may_get_device = settings.arbiter == quorum_arbiter::disk;
    for (const std::uint32_t node_id : side) {
        const auto heard = views.find(node_id);
        const path_view* const view = heard == views.end() ? nullptr : heard->second;
        found.best = std::max(found.best, split_report_of(view).reach);
        found.has_carrier |= view == nullptr || view->port != port_state::no_carrier;
        may_get_device |= view == nullptr || !view->report || !is_lost(view->report->qnetd);
    }
    unsigned most = found.votes + (may_get_device ? votes.of_device : 0);
    if (settings.arbiter == quorum_arbiter::none && settings.tie_winner != 0) {
        ++most;  // auto_tie_breaker
    }
    found.could_be_quorate = most >= votes.needed;
    return found;
}

tie_rank rank_in_tie(const std::vector<partition>& all, const path_rules& settings,
                     const blame& blamed) {
    const unsigned most = std::ranges::max(all, {}, &partition::votes).votes;
    std::vector<partition> tied;
    std::ranges::copy_if(all, std::back_inserter(tied), [&](const partition& each) {
        return each.votes == most && each.could_be_quorate;
    });
    if (tied.size() < 2) {
        return tie_rank::no_tie;
    }
    const auto [worst, best] = std::ranges::minmax(tied, {}, &partition::best);
    if (worst.best != best.best) {
        const auto own = std::ranges::find(tied, true, &partition::is_own);
        return own != tied.end() && own->best == best.best ? tie_rank::better : tie_rank::worse;
    }
    if (blamed.node_id == 0) {
        return tie_rank::unranked;
    }
    return blamed.node_id == settings.node_id ? tie_rank::worse : tie_rank::better;
}

// `worst`: of all nodes.
split_verdict verdict_on(const std::vector<partition>& all, client_reach worst) {
    // A fault that takes one carrier away would have taken those of the other NICs too.
    const bool is_told_by_carriers = std::ranges::count(all, true, &partition::has_carrier) <= 1;
    const client_reach needed =
        is_told_by_carriers ? client_reach::by_carrier : client_reach::served;
    if (worst >= needed) {
        return split_verdict::all_are_served;
    }
    if (std::ranges::none_of(all, [](const partition& each) {
            return each.could_be_quorate && each.best != client_reach::lost;
        })) {
        return split_verdict::none_could_serve;
    }
    return worst == client_reach::lost ? split_verdict::unserved : split_verdict::no_evidence;
}

}  // namespace

rules::split_report split_report_of(const path_view* view) noexcept {
    return view != nullptr && view->report ? view->report->split.value_or(rules::split_report())
                                           : rules::split_report();
}

split_evidence weigh_split(const path_rules& settings, const view_map& views,
                           const vote_count& votes, const blame& blamed, bool counts_subnets) {
    const cluster_map map(settings.node_id, views, &path_entry::is_reached);
    split_evidence found;
    if (map.sides().size() == 1) {
        return found;
    }
    std::vector<partition> all;
    for (const network_side& side : map.sides()) {
        const partition& added = all.emplace_back(partition_of(side, settings, views, votes));
        found.could_others_go_on |= !added.is_own && added.could_be_quorate;
        if (side.size() == 1) {
            found.alone.insert(side.front());
        }
    }
    for (const auto& [node_id, view] : views) {
        if (split_report_of(view).reach == client_reach::lost) {
            found.lost.insert(node_id);
        }
    }
    found.rank = rank_in_tie(all, settings, blamed);
    const auto uncarried = std::ranges::find_if(
        views, [](const auto& each) { return split_report_of(each.second).has_uncarried_subnet; });
    if (counts_subnets && uncarried != views.end()) {
        found.verdict = split_verdict::uncarried_subnet;
        found.node_id = uncarried->first;
        return found;
    }
    const auto reach_of = [](const auto& each) { return split_report_of(each.second).reach; };
    const auto worst = std::ranges::min_element(views, {}, reach_of);
    found.verdict = verdict_on(all, reach_of(*worst));
    found.node_id = is_harmless(found.verdict) ? 0 : worst->first;
    return found;
}

}  // namespace diskhb::ringd
