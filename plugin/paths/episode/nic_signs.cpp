// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/nic_signs.hpp"

#include <algorithm>

namespace diskhb::paths {
namespace {

using namespace std::chrono_literals;
using notes::network_state;

// What the other nodes show about the network of one interface.
struct nic_company {
    bool has_ways = false;
    bool are_all_missed = true;
    bool are_all_lossy = true;
    episode_time silent_for = episode_time::max();
    bool is_answered_elsewhere = false;
    unsigned best_percent = 0;
    bool has_better_nic = false;  // the same node, in a mesh
    bool has_named_nic = false;   // likewise
    bool is_named_elsewhere = false;
};

nic_company company_of(const scene& seen, const nic_sight& nic) {
    nic_company found;
    for (const way_sight& way : seen.ways) {
        if (seen.ends_at(way, nic)) {
            found.has_ways = true;
            found.are_all_missed &= way.is_missed;
            found.are_all_lossy &= way.is_lossy;
            found.silent_for = std::min(found.silent_for, way.silent_for);
        }
    }
    for (const nic_sight& other : seen.nics) {
        if (other.network != nic.network) {
            continue;
        }
        found.is_named_elsewhere |= other.node_id != nic.node_id && !other.name.empty();
        if (other.node_id == nic.node_id) {
            found.has_better_nic |= other.view.state > nic.view.state;
            found.has_named_nic |= !other.name.empty();
        } else if (other.view.state == network_state::answers) {
            found.is_answered_elsewhere = true;
            found.best_percent =
                std::max<unsigned>(found.best_percent, other.view.answered_percent);
        }
    }
    return found;
}

// A direct cable loses its carrier when the node at its other end dies or reboots.
void judge_carrier(const scene& seen, const nic_sight& nic, sign& found) {
    found.reason = episode_reason::no_carrier;
    found.hold = 200ms;
    if (!seen.input.networks[nic.network].gateways.empty()) {
        return;
    }
    const auto is_awake = [&](const peer_sight& each) {
        return seen.has_run_for(each.node_id, 0ms);
    };
    const bool has_other_end = nic.node_id == seen.own_id
                                   ? std::ranges::any_of(seen.input.paths.peers, is_awake)
                                   : seen.runs(seen.own_id);
    found.is_proven = has_other_end || !seen.input.volume.is_read;
    found.hold = seen.input.volume.is_read ? 800ms : 200ms;
}

// A witness that is silent for all nodes may itself be down.
void judge_witnesses(const scene& seen, const nic_sight& nic, const nic_company& company,
                     sign& found) {
    const network_state state = nic.view.state;
    found.is_proven = company.is_answered_elsewhere;
    found.hold = 500ms;
    if (company.has_ways && company.are_all_lossy) {
        found.reason = episode_reason::loss;
        found.is_proven &=
            is_lost(state) || nic.view.answered_percent + 33U <= company.best_percent;
        return;
    }
    const bool is_reached = company.has_ways && !company.are_all_missed;
    if (state == network_state::without_gateway || (state == network_state::silent && is_reached)) {
        const bool has_gateway = !seen.input.networks[nic.network].gateways.empty();
        found.reason = has_gateway ? episode_reason::gateway_lost : episode_reason::unknown;
    } else if (state == network_state::silent) {
        found.reason = episode_reason::no_answers;
    } else if (state == network_state::filtered && !is_reached) {
        found.reason = episode_reason::filtered;
    }
    if (is_reached || !company.has_ways) {
        found.hold = nic_signs::idle_hold;
    }
}

sign judge_nic(const scene& seen, const nic_sight& nic, const nic_company& company) {
    sign found{.kind = episode_kind::nic_failed, .node = nic.node_id, .network = nic.name};
    if (nic.lacks_address) {
        found.reason = episode_reason::address_lost;
        found.hold = 500ms;
    } else if (nic.view.state == network_state::no_carrier) {
        judge_carrier(seen, nic, found);
    } else {
        judge_witnesses(seen, nic, company, found);
        found.is_proven &= !seen.input.paths.is_drill;
    }
    // Probes that fell silent earlier than a fault takes to show had another cause.
    if (company.has_ways && company.silent_for <= nic_signs::recovery) {
        found.since =
            seen.not_before_start(seen.now - company.silent_for, {nic.node_id, seen.own_id});
    }
    return found;
}

}  // namespace

bool had_failed_nic(const sign_filter& signs, std::uint32_t node_id, episode_time ago) {
    return signs.was_in_force(ago, [&](const sighting& each) {
        return each.kind == episode_kind::nic_failed && each.node == node_id;
    });
}

bool is_of_deleted_nic(const scene& seen, const sighting& gone) {
    const auto is_it = [&](const sensor::network_facts& each) {
        return each.link.name == gone.network;
    };
    return gone.kind == episode_kind::nic_failed && gone.node == seen.own_id &&
           !gone.network.empty() && std::ranges::none_of(seen.input.networks, is_it);
}

void nic_signs::step(const scene& seen, episode_time age, sign_filter& signs) {
    for (const nic_sight& nic : seen.nics) {
        if (!matters(seen, nic)) {
            continue;
        }
        if (!is_lost(nic.view.state) && !nic.lacks_address) {
            worked_.emplace(nic.node_id, nic.view.key.name);
        }
        const nic_company company = company_of(seen, nic);
        sign found = judge_nic(seen, nic, company);
        // A node cannot name an interface that is gone, or that has booted without its address.
        std::string& name = names_[{nic.node_id, nic.view.key.id}];
        name = nic.name.empty() ? name : nic.name;
        found.network = name;
        // An old corosync.conf can have the link of a former ring, for which no node has had one.
        found.is_proven &= !name.empty() || company.is_named_elsewhere;
        // In a mesh, a cable that stays dark is not repaired by the return of another.
        found.is_proven &= !company.has_better_nic;
        if (found.reason == episode_reason::unknown ||
            (company.has_better_nic && found.reason != episode_reason::no_carrier) ||
            (nic.name.empty() && company.has_named_nic)) {
            continue;
        }
        found.is_proven &= may_begin(seen, nic, age);
        const bool follows_other_reason = signs.was_in_force(recovery, [&](const sighting& each) {
            return each.kind == found.kind && each.node == found.node &&
                   each.network == found.network && each.reason != found.reason;
        });
        if (follows_other_reason) {
            found.since = seen.now;
            found.hold =
                std::max(found.hold, found.reason == episode_reason::loss ? 0ms : recovery);
        }
        signs.add(std::move(found));
    }
    follow_unseen(seen, signs);
}

bool nic_signs::matters(const scene& seen, const nic_sight& nic) const {
    if (nic.view.key.is_of_cluster()) {
        return true;
    }
    const sensor::network_facts& ours = seen.input.networks[nic.network];
    const bool is_used = ours.clients != net::client_sign::none || !ours.fixed.empty();
    // A spare NIC may have the name of one that another node uses.
    const bool is_set_up = nic.view.key.id != 0 || nic.view.clients != net::client_sign::none;
    return is_used && is_set_up;
}

// A host that boots gets its networks one by one. Once Corosync is stopped, work on them is
// planned.
bool nic_signs::may_begin(const scene& seen, const nic_sight& nic, episode_time age) const {
    const bool has_worked = worked_.contains({nic.node_id, nic.view.key.name});
    if (!has_worked && !nic.view.key.is_of_cluster() &&
        !company_of(seen, nic).is_answered_elsewhere) {
        return false;
    }
    if (nic.node_id == seen.own_id && !seen.runs(seen.own_id)) {
        return !has_worked && age >= seen.input.patience;
    }
    return seen.has_run_for(nic.node_id, path_policy::arrival);
}

void nic_signs::take_end(const sighting& ended) {
    if (ended.kind == episode_kind::nic_failed && ended.end == episode_end::unknown) {
        std::erase_if(unseen_, [&](const sign& each) { return is_same_matter(each, ended); });
        unseen_.push_back(ended);
    }
}

// Without its network, a node that has booted may have no Corosync, and so no view that tells why.
void nic_signs::follow_unseen(const scene& seen, sign_filter& signs) {
    std::erase_if(unseen_, [&](const sign& each) {
        const peer_sight* const peer = seen.peer(each.node);
        return peer == nullptr || peer->answering != 0 || seen.runs(each.node);
    });
    for (const sign& each : unseen_) {
        const peer_sight& peer = *seen.peer(each.node);
        if (peer.is_beating() && peer.unanswered_for >= recovery) {
            signs.add({.kind = episode_kind::network_split,
                       .node = each.node,
                       .others = {seen.own_id},
                       .network = seen.name_on(seen.own_id, std::nullopt),
                       .hold = recovery});
        }
    }
}

}  // namespace diskhb::paths
