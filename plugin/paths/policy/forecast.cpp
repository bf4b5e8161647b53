// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/forecast.hpp"

#include <algorithm>

namespace diskhb::paths {
namespace {

using notes::standing;

bool is_hit(const foreseen_case& what, const notes::network_view& network,
            const notes::network_report& report) {
    if (what.fault == foreseen_fault::carrier) {
        return notes::find_counterpart(what.lost, network.key, report).has_value();
    }
    return what.fault == foreseen_fault::switches || network.key.is_of_cluster();
}

standing standing_in(const foreseen_case& what, const notes::network_view& network, bool is_own,
                     bool is_relayed) {
    if (what.fault == foreseen_fault::filter) {
        const bool has_gateway = std::ranges::any_of(network.witnesses, [](const auto& each) {
            return each.is_gateway && each.proof == notes::witness_proof::ping;
        });
        return has_gateway ? standing::hears : standing::unknown;
    }
    if (is_relayed) {
        return is_own ? standing::relayed : standing::hears;
    }
    return is_own || what.fault == foreseen_fault::switches ? standing::no_carrier
                                                            : standing::unknown;
}

notes::path_view view_in(const foreseen_case& what, notes::path_view view, std::uint32_t node_id,
                         std::uint32_t own_id, bool is_relayed) {
    for (notes::path_entry& each : view.entries) {
        each.is_reached &=
            what.fault == foreseen_fault::carrier && node_id != own_id && each.node_id != own_id;
    }
    if (!view.report) {
        return view;
    }
    if (what.fault == foreseen_fault::switches) {
        view.report->qnetd = notes::network_state::no_carrier;
        if (view.report->split && view.report->split->of_rest != standing::unknown) {
            view.report->split->of_rest = standing::no_carrier;
        }
    }
    for (notes::network_view& each : view.report->networks) {
        if (is_hit(what, each, *view.report)) {
            each.stands = standing_in(what, each, node_id == own_id, is_relayed);
        }
    }
    return view;
}

}  // namespace

foreseen_outcome foresee(const foreseen_case& what, const config::path_rules& settings,
                         const view_map& views, const config::vote_count& votes,
                         config::proxmox_state proxmox) {
    using enum foreseen_outcome;
    const auto& own = views.at(settings.node_id)->report;
    const bool is_relayed = what.has_relay && settings.counts_relay(proxmox);
    if (own && std::ranges::any_of(own->networks, [&](const notes::network_view& each) {
            return each.key.is_of_cluster() && !is_hit(what, each, *own);
        })) {
        return what.has_relay ? relayed : keeps_link;
    }
    if (!settings.needs_proof(proxmox)) {
        return never_closes;
    }
    std::map<std::uint32_t, notes::path_view> changed;
    view_map then;
    for (const auto& [node_id, view] : views) {
        then[node_id] =
            &(changed[node_id] = view_in(what, *view, node_id, settings.node_id, is_relayed));
    }
    const partition_map found = map_of(settings, then, votes, {}, proxmox);
    switch (found.verdict) {
        case split_verdict::nodes_are_alike:
            return is_relayed ? relayed : nodes_are_alike;
        case split_verdict::none_has_quorum:
            return none_has_quorum;
        case split_verdict::unserved:
            return unserved;
        case split_verdict::whole:
        case split_verdict::no_evidence:
        case split_verdict::uncarried_subnet:
            break;
    }
    // A filter leaves both halves their carriers and their witnesses.
    const bool is_toss = what.fault == foreseen_fault::filter &&
                         settings.arbiter == config::quorum_arbiter::disk &&
                         found.rank == tie_rank::unranked;
    return is_toss ? unranked : no_proof;
}

}  // namespace diskhb::paths
