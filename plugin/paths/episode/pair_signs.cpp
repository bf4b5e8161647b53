// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/pair_signs.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "plugin/paths/episode/nic_signs.hpp"

namespace diskhb::paths {
namespace {

using namespace std::chrono_literals;
using notes::ring_gate;

// After so long a silence, the witnesses have shown whose NIC it is, if they can.
constexpr episode_time witnesses_take = 1800ms;

sign pair_sign(episode_kind kind, node_pair nodes, episode_time hold) {
    return {.kind = kind, .node = nodes.first, .others = {nodes.second}, .hold = hold};
}

bool concerns(const sign& pair, std::uint32_t node_id) {
    return pair.node == node_id || pair.others.contains(node_id);
}

// Those of this node, which comes first in them, and the others about which a view complains.
std::vector<node_pair> pairs_to_judge(const scene& seen) {
    std::set<node_pair> pairs;
    for (const peer_sight& peer : seen.input.paths.peers) {
        pairs.emplace(seen.own_id, peer.node_id);
        if (!peer.view) {
            continue;
        }
        for (const notes::path_entry& each : peer.view->entries) {
            const bool complains =
                !each.has_network || each.faulty != 0 || each.stands_back != notes::stand_back::no;
            if (complains && each.node_id != peer.node_id && seen.peer(each.node_id) != nullptr) {
                pairs.insert(std::minmax(peer.node_id, each.node_id));
            }
        }
    }
    return {pairs.begin(), pairs.end()};
}

bool have_run_for(const scene& seen, node_pair nodes, episode_time least) {
    return seen.has_run_for(nodes.first, least) && seen.has_run_for(nodes.second, least);
}

// The views do not tell which of several networks a node misses, nor does each pair find a light
// loss at once. Then the probes to a third node show whose fault it is.
bool is_suspect(const scene& seen, std::uint32_t node_id, std::optional<std::size_t> network) {
    unsigned sound = 0;
    unsigned impaired = 0;
    bool is_among_impaired = false;
    for (const way_sight& way : seen.ways) {
        const peer_sight& peer = *seen.peer(way.node_id);
        if (way.network != network || (peer.up == 0 && !way.is_lossy)) {
            continue;
        }
        const bool is_impaired = way.is_missed || way.found->verdict.loss_share > 0;
        ++(is_impaired ? impaired : sound);
        is_among_impaired |= is_impaired && way.node_id == node_id;
    }
    return node_id == seen.own_id ? impaired > 1 && sound == 0 : is_among_impaired && sound != 0;
}

// The node that a close is about.
std::uint32_t closed_for(const scene& seen) {
    for (const auto& [node_id, choice] : seen.input.decision.peers) {
        const closing_reason reason = choice.cause.reason;
        if (reason != closing_reason::none && reason != closing_reason::by_other) {
            return choice.cause.node_id;
        }
    }
    return 0;
}

std::uint32_t subject_of(const scene& seen, const std::vector<sign>& pairs,
                         std::optional<std::size_t> network, const sign_filter& signs) {
    const sign& first = pairs.front();
    const auto rank = [&](std::uint32_t node_id) {
        const auto is_its = [&](const sign& each) { return concerns(each, node_id); };
        // It stays the subject, whatever is left of the evidence.
        const bool is_subject = signs.was_in_force(0ms, [&](const sighting& each) {
            return each.kind == first.kind && each.node == node_id &&
                   (each.kind != episode_kind::node_lost || each.reason == first.reason);
        });
        return std::tuple(std::ranges::count_if(pairs, is_its), is_subject,
                          first.kind == episode_kind::ring_closed && closed_for(seen) == node_id,
                          had_failed_nic(signs, node_id, sign_filter::memory),
                          is_suspect(seen, node_id, network), ~node_id);
    };
    std::set<std::uint32_t> nodes;
    for (const sign& each : pairs) {
        nodes.insert({each.node, *each.others.begin()});
    }
    return *std::ranges::max_element(nodes, {}, rank);
}

void add_pair(const sign& pair, sign& joined) {
    joined.others.insert({pair.node, *pair.others.begin()});
    joined.others.erase(joined.node);
    if (joined.reason == episode_reason::unknown || joined.reason == episode_reason::by_other) {
        joined.reason = pair.reason == episode_reason::unknown ? joined.reason : pair.reason;
    }
    joined.detail = joined.detail.empty() ? pair.detail : joined.detail;
    joined.is_proven |= pair.is_proven;
    joined.hold = pair.is_proven ? std::min(joined.hold, pair.hold) : joined.hold;
    joined.since = std::min(joined.since, pair.since);
    joined.ends_at = std::max(joined.ends_at, pair.ends_at);
    joined.limit = pair.limit;
}

// Whether knet has no network link between two running nodes.
bool has_no_link(const scene& seen, node_pair nodes) {
    const notes::path_entry* const there = seen.entry(nodes.first, nodes.second);
    const notes::path_entry* const back = seen.entry(nodes.second, nodes.first);
    return there != nullptr && back != nullptr && !there->has_network &&
           (nodes.first == seen.own_id || !back->has_network);
}

// knet loses the links of a node that stops or dies before its view ends, and finds those of a new
// node late. So either the probes or the other node must agree.
sign lost_link_sign(const scene& seen, episode_kind kind, node_pair nodes) {
    sign found = pair_sign(kind, nodes, 300ms);
    found.is_proven = !seen.entry(nodes.second, nodes.first)->has_network &&
                      have_run_for(seen, nodes, seen.input.patience);
    if (nodes.first == seen.own_id) {
        const episode_time silent_for = in_ms(seen.peer(nodes.second)->unanswered_for);
        found.is_proven |=
            silent_for >= path_policy::falter && have_run_for(seen, nodes, path_policy::arrival);
        // knet needs less than `token` to find a loss. Before that, only the probes were dropped.
        const bool dates_loss = silent_for <= seen.input.rules.token + path_policy::falter;
        found.since = seen.not_before_start(dates_loss ? seen.now - silent_for : seen.now, nodes);
    }
    return found;
}

// One end is enough to close the ring.
notes::stand_back stands_back_between(const scene& seen, node_pair nodes) {
    if (nodes.first == seen.own_id) {
        const peer_choice& choice = seen.input.decision.peers.at(nodes.second);
        return choice.gate >= ring_gate::suspended ? notes::stand_back::time_limit
                                                   : choice.stands_back;
    }
    const notes::path_entry* const there = seen.entry(nodes.first, nodes.second);
    const notes::path_entry* const back = seen.entry(nodes.second, nodes.first);
    return std::max(there == nullptr ? notes::stand_back::no : there->stands_back,
                    back == nullptr ? notes::stand_back::no : back->stands_back);
}

bool has_ring_between(const scene& seen, node_pair nodes) {
    return seen.is_member(nodes.first) && seen.is_member(nodes.second) &&
           stands_back_between(seen, nodes) == notes::stand_back::no &&
           (nodes.first != seen.own_id || seen.peer(nodes.second)->is_ring_sound);
}

void add_lost_links(const scene& seen, const std::vector<node_pair>& pairs, sign_filter& signs) {
    std::vector<sign> down;
    std::vector<sign> on_ring;
    for (const node_pair& nodes : pairs) {
        if (!has_no_link(seen, nodes)) {
            continue;
        }
        down.push_back(lost_link_sign(seen, episode_kind::links_down, nodes));
        down.back().limit = seen.input.rules.token + seen.input.rules.consensus;
        if (has_ring_between(seen, nodes)) {
            on_ring.push_back(lost_link_sign(seen, episode_kind::on_ring, nodes));
            on_ring.back().since = seen.now;
        }
    }
    add_joined(seen, std::move(down), std::nullopt, signs);
    add_joined(seen, std::move(on_ring), std::nullopt, signs);
}

void add_own_close(const scene& seen, const peer_choice& choice, sign& found) {
    found.reason = close_reasons[static_cast<std::size_t>(choice.cause.reason)];
    // A lossy network is sound for moments.
    if (choice.opens_in && *choice.opens_in + sign_filter::steady <= gate::sound_after) {
        found.ends_at = seen.now + in_ms(*choice.opens_in);
    }
}

// The other pairs only add their nodes, since a view does not show whether the other end runs.
void add_ring_gates(const scene& seen, const std::vector<node_pair>& pairs, sign_filter& signs) {
    std::vector<sign> closed;
    std::vector<sign> standing_back;
    for (const node_pair& nodes : pairs) {
        const notes::stand_back why = stands_back_between(seen, nodes);
        const peer_choice* const choice =
            nodes.first == seen.own_id ? &seen.input.decision.peers.at(nodes.second) : nullptr;
        const bool is_in_effect = choice != nullptr && choice->is_in_effect;
        const bool is_settled = have_run_for(seen, nodes, path_policy::arrival);
        if (why == notes::stand_back::time_limit) {
            sign& found = closed.emplace_back(pair_sign(episode_kind::ring_closed, nodes, 0ms));
            // The ring of a node that joins may be suspended until the views agree.
            const bool is_final = choice != nullptr && choice->gate != ring_gate::suspended;
            found.is_proven = is_in_effect && (is_final || is_settled);
            found.hold = is_final ? 0ms : path_policy::views_agree;
            if (choice != nullptr) {
                add_own_close(seen, *choice, found);
            }
        } else if (why != notes::stand_back::no && is_in_effect) {
            standing_back.push_back(pair_sign(episode_kind::ring_stands_back, nodes, 0ms));
            standing_back.back().is_proven = is_settled;
            standing_back.back().reason = why == notes::stand_back::partial
                                              ? episode_reason::partial
                                              : episode_reason::unsteady;
        }
    }
    add_joined(seen, std::move(closed), std::nullopt, signs);
    add_joined(seen, std::move(standing_back), std::nullopt, signs);
}

const way_sight* way_between(const scene& seen, node_pair nodes, std::size_t network) {
    const auto found = std::ranges::find_if(seen.ways, [&](const way_sight& each) {
        return each.node_id == nodes.second && each.network == network;
    });
    return nodes.first != seen.own_id || found == seen.ways.end() ? nullptr : &*found;
}

// After a repair, knet needs some pings to find its link again.
bool awaits_knet(const scene& seen, node_pair nodes, const way_sight* way) {
    if (way == nullptr) {
        return seen.entry(nodes.first, nodes.second)->is_reached;
    }
    const sensor::network_verdict& probes = way->found->verdict;
    return probes.is_proven &&
           probes.answered * sensor::network_judge::probe_interval < seen.input.patience;
}

// Probes that are dropped without a consequence are no fault.
std::optional<sign> split_sign(const scene& seen, node_pair nodes, std::size_t network) {
    const way_sight* const way = way_between(seen, nodes, network);
    const bool has_links_down =
        seen.input.networks[network].cluster_link && has_no_link(seen, nodes);
    if (way != nullptr && way->is_missed && way->found->verdict.is_proven) {
        const bool is_carried = seen.input.carried.contains(way->found->path.address);
        const bool is_of_knet = way->found->path.link && seen.input.paths.has_corosync;
        sign found = pair_sign(episode_kind::network_split, nodes, 0ms);
        found.is_proven = (is_of_knet ? way->is_down : is_carried) && !way->is_lossy &&
                          way->silent_for >= witnesses_take &&
                          have_run_for(seen, nodes, path_policy::arrival);
        found.since = seen.not_before_start(seen.now - way->silent_for, nodes);
        return found;
    }
    if (!has_links_down || awaits_knet(seen, nodes, way)) {
        return std::nullopt;
    }
    // A firewall may drop only knet's packets.
    sign found = lost_link_sign(seen, episode_kind::network_split, nodes);
    if (way != nullptr) {
        found.hold = way->found->verdict.is_proven ? seen.input.patience : witnesses_take;
    } else {
        // The ends tell it sooner. A Corosync that has stood still misses its links for a while.
        found.hold = std::max<episode_time>(seen.input.rules.token, 1000ms);
    }
    return found;
}

bool is_explained(const scene& seen, const sign_filter& signs, node_pair nodes,
                  std::size_t network) {
    return signs.was_in_force(nic_signs::recovery, [&](const sighting& each) {
        const auto is_that_nic = [&](const nic_sight& nic) {
            return nic.node_id == each.node && nic.network == network && nic.name == each.network;
        };
        return each.kind == episode_kind::nic_failed &&
               (each.node == nodes.first || each.node == nodes.second) &&
               (seen.name_on(each.node, network).empty() ||
                std::ranges::any_of(seen.nics, is_that_nic));
    });
}

void describe_flow(const sensor::flow_verdict& flow, sign& found) {
    using enum episode_reason;
    constexpr std::array reasons{unknown, loss, size, delay, flapping};
    found.reason = reasons[static_cast<std::size_t>(flow.fault)];
    if (flow.fault == sensor::network_fault::size) {
        found.detail = fmt::format("{:.0f} bytes or more", flow.figure);
    } else if (flow.fault == sensor::network_fault::delay) {
        found.detail = fmt::format("{:.0f} ms", flow.figure);
    } else {
        found.detail = fmt::format("{} %", flow.loss_percent());
    }
}

std::optional<sign> faulty_sign(const scene& seen, node_pair nodes, std::size_t network) {
    const auto link = seen.input.networks[network].cluster_link;
    const notes::path_entry* const there = seen.entry(nodes.first, nodes.second);
    const notes::path_entry* const back = seen.entry(nodes.second, nodes.first);
    const way_sight* const way = way_between(seen, nodes, network);
    // The witnesses may yet show whose NIC it is.
    sign found = pair_sign(episode_kind::network_faulty, nodes, 2000ms);
    if (way != nullptr && way->found->flow.fault != sensor::network_fault::none) {
        describe_flow(way->found->flow, found);
        return found;
    }
    if (link && there != nullptr && back != nullptr &&
        ((there->faulty | back->faulty) >> *link & 1U) != 0) {
        if (const unsigned percent = std::max(there->loss_percent, back->loss_percent)) {
            found.reason = episode_reason::loss;
            found.detail = fmt::format("{} %", percent);
        }
        return found;
    }
    if (way != nullptr && way->is_lossy && way->is_down) {
        found.reason = episode_reason::loss;
        return found;
    }
    return std::nullopt;
}

// knet gives up a lossy link for seconds, although the nodes still reach each other.
bool has_lossy_end(const scene& seen, node_pair nodes, std::size_t network) {
    return std::ranges::any_of(seen.ways, [&](const way_sight& way) {
        return way.network == network && way.is_lossy &&
               (way.node_id == nodes.first || way.node_id == nodes.second);
    });
}

void add_network_faults(const scene& seen, const std::vector<node_pair>& pairs, std::size_t network,
                        sign_filter& signs) {
    std::vector<sign> split;
    std::vector<sign> faulty;
    std::vector<sign> carried;
    for (const node_pair& nodes : pairs) {
        const auto found = split_sign(seen, nodes, network);
        const auto fault = faulty_sign(seen, nodes, network);
        const way_sight* const way = way_between(seen, nodes, network);
        const bool is_only_faulty =
            has_lossy_end(seen, nodes, network) || (fault && (way == nullptr || !way->is_missed));
        if (found && !is_only_faulty && !is_explained(seen, signs, nodes, network)) {
            split.push_back(*found);
        }
        if (fault) {
            faulty.push_back(*fault);
        }
        if (way != nullptr && seen.input.carried.contains(way->found->path.address)) {
            carried.push_back(pair_sign(episode_kind::peers_on_ring, nodes, 500ms));
            carried.back().is_proven = signs.was_in_force(0ms, [](const sighting& each) {
                return each.kind <= episode_kind::network_faulty;
            });
        }
    }
    add_joined(seen, std::move(split), network, signs);
    add_joined(seen, std::move(faulty), network, signs);
    add_joined(seen, std::move(carried), network, signs);
}

void add_duplicates(const scene& seen, sign_filter& signs) {
    std::vector<sign> pairs;
    for (const auto& [node_id, choice] : seen.input.decision.peers) {
        if (choice.avoided != 0 && seen.runs(node_id)) {
            pairs.push_back(pair_sign(episode_kind::duplicates, {seen.own_id, node_id}, 2000ms));
        }
    }
    add_joined(seen, std::move(pairs), seen.network_of_link(0), signs);
}

void add_relays(const scene& seen, sign_filter& signs) {
    for (const control::relayed_port_status& port : seen.input.relayed) {
        const auto own = std::ranges::find_if(seen.nics, [&](const nic_sight& each) {
            return each.node_id == seen.own_id && each.name == port.interface;
        });
        // The first proof takes a moment, and the neighbour learns of a shortfall only by the
        // close.
        const bool is_given_up =
            port.node != seen.own_id && seen.input.decision.closes_ring_to(port.node);
        const bool works = port.proven.value_or(true) && port.shortfall.empty() && !is_given_up;
        sign found = pair_sign(episode_kind::relay, {port.node, port.neighbour},
                               !works                     ? sign_filter::steady
                               : port.node == seen.own_id ? sign_filter::linger
                                                          : 2 * sign_filter::steady);
        found.network =
            port.node == seen.own_id || own == seen.nics.end() ? port.interface : seen.name_on(port.node, own->network);
        found.detail = works || !port.shortfall.empty() ? port.shortfall
                                                        : "nothing shows that they reach it so";
        signs.add(std::move(found));
    }
}

}  // namespace

void add_joined(const scene& seen, std::vector<sign> pairs, std::optional<std::size_t> network,
                sign_filter& signs) {
    while (!pairs.empty()) {
        const std::uint32_t subject = subject_of(seen, pairs, network, signs);
        sign joined{.kind = pairs.front().kind,
                    .node = subject,
                    .network = seen.name_on(subject, network),
                    .is_proven = false,
                    .hold = episode_time::max()};
        for (const sign& each : pairs) {
            if (concerns(each, subject)) {
                add_pair(each, joined);
            }
        }
        std::erase_if(pairs, [&](const sign& each) { return concerns(each, subject); });
        joined.is_proven &= !seen.input.paths.is_drill || joined.kind == episode_kind::node_lost;
        signs.add(std::move(joined));
    }
}

void add_pair_signs(const scene& seen, sign_filter& signs) {
    const std::vector<node_pair> pairs = pairs_to_judge(seen);
    for (const nic_sight& nic : seen.nics) {
        const bool is_first =
            nic.node_id == seen.own_id && nic.view.key == seen.input.networks[nic.network].view.key;
        if (is_first && (nic.view.key.id != 0 || !seen.input.networks[nic.network].fixed.empty())) {
            add_network_faults(seen, pairs, nic.network, signs);
        }
    }
    add_lost_links(seen, pairs, signs);
    add_ring_gates(seen, pairs, signs);
    add_duplicates(seen, signs);
    add_relays(seen, signs);
}

}  // namespace diskhb::paths
