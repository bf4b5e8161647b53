// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/quorum_forecast.hpp"

#include <algorithm>

namespace diskhb::ringd {
namespace {

// For sides of which neither is quorate by the votes of its nodes.
bool would_win_ballot(const network_side& side, const path_rules& settings,
                      const quorum_facts& input) {
    const network_side& own = input.map.own_side();
    const bool is_larger = side.size() > own.size();
    const bool is_tie = side.size() == own.size() && input.blamed.is_cut_off;
    const bool is_preferred = is_tie && std::ranges::binary_search(side, settings.tie_winner);
    const bool has_lost_device = input.has_lost_qnetd || !input.map.has_device_vote(own);
    switch (settings.arbiter) {
        case quorum_arbiter::disk:
            return is_larger ||
                   (is_tie && input.map.count(side, &path_view::takes_over) == side.size());
        case quorum_arbiter::qdevice:
            return is_larger || is_preferred || (is_tie && has_lost_device);
        case quorum_arbiter::qdevice_by_heuristics:
            return (is_larger || is_tie) && has_lost_device;
        case quorum_arbiter::none:
            break;
    }
    return is_preferred;
}

}  // namespace

bool is_quorate(const network_side& side, const path_rules& settings, const quorum_facts& input) {
    unsigned votes = settings.votes_of(side);
    if (input.map.has_device_vote(side)) {
        votes += input.votes.of_device;
    } else if (settings.arbiter == quorum_arbiter::none && 2 * votes == settings.all_votes() &&
               std::ranges::binary_search(side, settings.tie_winner)) {
        ++votes;  // auto_tie_breaker
    }
    return input.votes.needed != 0 && votes >= input.votes.needed;
}

bool would_go_on(const network_side& side, const path_rules& settings, const quorum_facts& input,
                 bool is_unfenced) {
    const network_side& own = input.map.own_side();
    if (side == own || input.blamed.is_better || !is_quorate(side, settings, input)) {
        return false;
    }
    // With two_node, both would go on, and race to fence. But a new Corosync waits for the other,
    // and without STONITH there is no race.
    if (settings.votes_of(own) >= input.votes.needed) {
        return (!input.votes.is_quorate || is_unfenced) &&
               input.map.count(side, &path_view::takes_over) != 0;
    }
    return settings.votes_of(side) >= input.votes.needed || would_win_ballot(side, settings, input);
}

}  // namespace diskhb::ringd
