// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/path_policy.hpp"

#include <algorithm>
#include <utility>

#include "plugin/paths/policy/likeness.hpp"

namespace diskhb::paths {

namespace {

using notes::ring_gate;

// What the other node says about us.
const notes::path_entry* entry_of(const peer_sight& peer, std::uint32_t own_id) noexcept {
    return peer.view ? peer.view->find(own_id) : nullptr;
}

// How far the other node has closed its ring to us, for a lack of evidence.
ring_gate gate_of(const peer_sight& peer, std::uint32_t own_id) noexcept {
    const notes::path_entry* const back = entry_of(peer, own_id);
    if (back == nullptr || back->stands_back != notes::stand_back::time_limit) {
        return ring_gate::open;
    }
    const ring_gate gate = split_report_of(&*peer.view).gate;
    // It may have closed to a third node, and only suspended to us.
    return gate == ring_gate::closed && back->ring != notes::ring_offer::no ? ring_gate::suspended
                                                                            : gate;
}

unsigned steps_in(std::chrono::nanoseconds time) noexcept {
    return static_cast<unsigned>(time / path_policy::step_interval);
}

// The few answers on a lossy link that knet has given up do not bring it back.
unsigned answering_links(const peer_sight& peer) noexcept {
    return peer.answering & (peer.up | ~peer.lossy);
}

// With the vote of the device, if one of its nodes has that now.
bool is_quorate(const network_side& side, const config::path_rules& settings,
                const cluster_map& map, const config::vote_count& count) {
    unsigned votes = settings.votes_of(side);
    if (map.has_device_vote(side)) {
        votes += count.of_device;
    } else if (2 * votes == settings.all_votes() &&
               std::ranges::binary_search(side, settings.tie_winner)) {
        ++votes;  // auto_tie_breaker
    }
    return count.needed != 0 && votes >= count.needed;
}

closing_cause cause_in(const partition_map& found, std::uint32_t peer_id, peer_case is) noexcept {
    switch (is == peer_case::unheard ? split_verdict::whole : found.verdict) {
        case split_verdict::unserved:
            return {closing_reason::unserved, found.node_id};
        case split_verdict::no_evidence:
            return {closing_reason::no_evidence, found.node_id};
        case split_verdict::uncarried_subnet:
            return {closing_reason::uncarried_subnet, found.node_id};
        case split_verdict::whole:
        case split_verdict::nodes_are_alike:
        case split_verdict::none_has_quorum:
            break;
    }
    return {is == peer_case::closes ? closing_reason::by_other : closing_reason::no_evidence,
            peer_id};
}

duplicate_reason judge_duplicates(const peer_sight& peer, bool have_receipts,
                                  notes::stand_back stands_back) noexcept {
    if (stands_back != notes::stand_back::no) {
        return duplicate_reason::stands_back;
    }
    if (have_receipts && peer.is_beating()) {
        return duplicate_reason::allowed;
    }
    return have_receipts ? duplicate_reason::not_heard : duplicate_reason::no_receipts;
}

}  // namespace

bool peer_sight::is_beating() const noexcept {
    return silent_for && *silent_for < path_policy::falter;
}

bool peer_sight::is_running() const noexcept {
    return is_beating() ||
           (silent_for && *silent_for < path_policy::stumble && unanswered_for > 2 * *silent_for);
}

path_policy::memory path_policy::remembered() const {
    memory kept{had_network_};
    for (const auto& [node_id, state] : states_) {
        if (state.gate.state() == gate_state::closed) {
            kept.cause = state.gate.cause();
            kept.closed.insert(node_id);
        }
    }
    return kept;
}

void path_policy::resume(const memory& former, const blame& blamed, time now) {
    for (const std::uint32_t node_id : former.closed) {
        states_.try_emplace(node_id, now).first->second.gate = gate(former.cause);
    }
    arrival_ = arrival_policy(now);
    blame_.resume(blamed);
    had_network_ = former.had_network;
    decision_.blamed.is_cut_off = blamed.is_cut_off;
}

const path_decision& path_policy::step(const config::path_rules& rules, const path_input& input,
                                       time now) {
    const moment at{rules, input, now, now - last_step_.value_or(now),
                    rules.needs_proof(input.proxmox)};
    last_step_ = now;
    decision_.needs_evidence = at.needs_evidence;
    const auto is_removed = [&](const auto& each) {
        return !std::ranges::contains(input.peers, each.first, &peer_sight::node_id);
    };
    std::erase_if(states_, is_removed);
    std::erase_if(decision_.peers, is_removed);

    notes::path_view view{input.votes.has_device_vote, {}, input.has_tap, input.network.port};
    std::map<std::uint32_t, const notes::path_view*> views{{rules.node_id, &view}};
    for (const peer_sight& peer : input.peers) {
        peer_state& state = states_.try_emplace(peer.node_id, now).first->second;
        follow_ring(at, peer, state);
        follow_loss(at, peer, state);
        view.entries.push_back({.node_id = peer.node_id,
                                .has_network = state.has_network,
                                .is_reached = is_reached(at, peer)});
        if (state.is_present) {
            views.emplace(peer.node_id, peer.view ? &*peer.view : nullptr);
        }
    }
    const cluster_map map(rules.node_id, views);
    follow_gates(at, view);
    is_ring_needed_ = std::ranges::none_of(map.sides(), [&](const network_side& side) {
        return is_quorate(side, rules, map, input.votes);
    });
    for (std::size_t index = 0; index < input.peers.size(); ++index) {
        view.entries[index].ring = offer_to(at, input.peers[index]);
    }
    const auto excluded = map.excluded();
    for (std::size_t index = 0; index < input.peers.size(); ++index) {
        const peer_sight& peer = input.peers[index];
        const auto gap = excluded.find(peer.node_id);
        choose_gate(at, peer);
        choose_ring(at, peer, gap == excluded.end() ? nullptr : &gap->second, view.entries[index]);
        choose_network(at, peer, view.entries[index]);
    }
    had_network_ =
        had_network_ || std::ranges::any_of(view.entries, &notes::path_entry::is_reached);
    view.is_newcomer = !had_network_;
    follow_blame(at, view);
    decision_.takeover = judge_takeover(at);
    view.takes_over = decision_.takeover == takeover_reason::better_half;
    decision_.view = input.has_corosync ? std::optional(std::move(view)) : std::nullopt;
    return decision_;
}

void path_policy::follow_ring(const moment& at, const peer_sight& peer, peer_state& state) {
    const time token = at.rules.token;
    state.is_present = peer.silent_for && *peer.silent_for < patience(token);
    state.has_network = peer.up != 0;
    // Only while the others are reached does the loss of its link show that it has gone.
    const bool is_overdue = at.now - state.known_at >= patience(token);
    state.lacks_ring =
        !state.is_present && is_overdue &&
        (state.has_network || (state.lacks_ring && decision_.split != split_verdict::whole));
    if (!peer.silent_for || *peer.silent_for >= stumble) {
        state.steady_since = at.now;
    }
    follow_stalls(at, peer, state);
    if (at.now - state.steady_since >= forget_after) {
        state.steady_needed = {};
    }
}

void path_policy::follow_stalls(const moment& at, const peer_sight& peer, peer_state& state) const {
    const time token = at.rules.token;
    const time silent = peer.silent_for.value_or(time{0});
    const bool has_no_network = at.needs_ring(state);
    if (peer.is_beating()) {
        state.without_view = peer.view ? time{0} : state.without_view + at.passed;
    }
    const bool was_needed = has_no_network && state.without_view == time{0};
    if (silent < falter) {
        const time added = std::exchange(state.to_add, {});
        state.earlier = std::max(time{0}, state.earlier + added - at.passed / forgiven_part);
        state.is_stalled = false;
    } else if (was_needed && silent + (is_ring_needed_ ? time{0} : state.earlier) >= token) {
        if (!std::exchange(state.is_stalled, true)) {
            state.steady_needed = std::max(steady_tokens * token,
                                           std::min<time>(4 * state.steady_needed, steady_most));
        }
        state.stall = silent + state.earlier;
        state.stalled_incarnation = peer.incarnation;
        state.to_add = -state.earlier;
        state.steady_since = at.now;
        state.is_distrusted = true;
    } else if (was_needed && !is_ring_needed_ && !state.is_stalled) {
        state.to_add = silent - falter;
    }

    // A node without a view has no Corosync, and begins anew. But a diskhbd that has only been
    // restarted has none for a moment either, nor has a node whose sealed volume has just stalled.
    const bool has_rebooted =
        state.stall >= dead_after(token) && peer.incarnation != state.stalled_incarnation;
    const bool is_new = !peer.view && (state.without_view >= stumble || has_rebooted);
    if (!has_no_network || is_new || at.now - state.steady_since >= state.steady_needed) {
        state.is_distrusted = false;
    }
}

// Muting a link can take a healthy node out, so the probes alone are not enough for that.
void path_policy::follow_loss(const moment& at, const peer_sight& peer, peer_state& state) const {
    state.heavy_loss = (state.heavy_loss | peer.lossy) & ~peer.clean;
    const notes::path_entry* const back = entry_of(peer, at.rules.node_id);
    const blame& blamed = decision_.blamed;
    const bool do_witnesses_agree =
        blamed.node_id == at.rules.node_id && blamed.cause != shortfall::none;
    const unsigned proven = peer.faulty | (back != nullptr ? back->faulty : 0U) |
                            (state.was_up & ~peer.up) | (do_witnesses_agree ? ~0U : 0U);
    if (peer.fluent != 0) {
        state.fluent_at = at.now;
    }
    const bool only_flaps = at.now - state.fluent_at < flap_most;
    state.proven_loss = static_cast<notes::link_set>(
        (state.proven_loss | (only_flaps ? 0U : proven)) & state.heavy_loss);
    state.was_up = (state.was_up | peer.up) & state.heavy_loss;
}

bool path_policy::is_reached(const moment& at, const peer_sight& peer) {
    peer_state& state = states_.at(peer.node_id);
    const unsigned working = peer.up | answering_links(peer);
    // A node is marked only for a loss that could have made Corosync alone give the node up.
    const unsigned lossy = decision_.peers[peer.node_id].avoided & peer.lossy;
    if ((working & ~lossy) != 0 || peer.unanswered_for > at.rules.token) {
        state.lossy_for = {};
    } else if (lossy != 0) {
        state.lossy_for += at.passed;
    }
    const reach_reason reason = judge_reach(at, peer, state);
    decision_.peers[peer.node_id].reasons.reach = reason;
    state.is_lost = !reaches(reason) && (state.is_lost || peer.unanswered_for >= gate::loss_after);
    if (reaches(reason)) {
        state.reached_at = at.now;
    }
    return reaches(reason);
}

// A ring that opened before knet has the link would renew a token that is lost in the control.
bool path_policy::is_steady_again(const moment& at, const peer_sight& peer,
                                  const peer_state& state) const {
    if (state.gate.has_carried()) {
        return peer.fluent != 0 || peer.lossy == 0;
    }
    const bool needs_link = at.input.has_corosync && state.gate.is_waiting();
    return (peer.fluent & (needs_link ? peer.up : ~0U)) != 0;
}

reach_reason path_policy::judge_reach(const moment& at, const peer_sight& peer,
                                      const peer_state& state) const {
    // knet takes seconds to notice a lost carrier. Answers are fresh, and may come by another port.
    const bool has_carrier = at.input.network.port != notes::port_state::no_carrier;
    const reach_reason lost = has_carrier ? reach_reason::silent : reach_reason::no_carrier;
    if (at.needs_evidence) {
        // A shut ring can open again, so it need not wait for knet. But if knet keeps the link for
        // longer than it keeps a new one that has failed, only the probes are blocked.
        const bool only_probes_fail = peer.unanswered_for > 5 * at.rules.token;
        const bool is_recent = peer.unanswered_for < gate::loss_after;
        const bool trusts_knet = has_carrier && (is_recent || only_probes_fail);
        const unsigned working = (is_recent ? peer.answering : 0U) | (trusts_knet ? peer.up : 0U);
        if (working == 0) {
            return lost;
        }
        if (state.is_lost && !only_probes_fail && !is_steady_again(at, peer, state)) {
            return reach_reason::not_steady;
        }
        if ((working & ~state.heavy_loss) == 0) {
            return reach_reason::heavy_loss;
        }
        return (peer.answering & ~state.heavy_loss) != 0 ? reach_reason::answers
                                                         : reach_reason::link_is_up;
    }
    const unsigned answering = answering_links(peer);
    const unsigned working = peer.up | answering;
    if (!(has_carrier ? working != 0 : answering != 0)) {
        return lost;
    }
    if (state.lossy_for >= at.rules.token + at.rules.consensus) {
        return reach_reason::heavy_loss;
    }
    return answering != 0 ? reach_reason::answers : reach_reason::link_is_up;
}

ring_gate path_policy::gate_to(std::uint32_t node_id) const {
    const gate_state state = states_.at(node_id).gate.state();
    if (state >= gate_state::suspended) {
        return state == gate_state::closed ? ring_gate::closed : ring_gate::suspended;
    }
    return arrival_.is_arriving() ? ring_gate::arriving : ring_gate::open;
}

ring_gate path_policy::own_gate() const {
    ring_gate furthest = arrival_.is_arriving() ? ring_gate::arriving : ring_gate::open;
    for (const auto& [node_id, state] : states_) {
        furthest = std::max(furthest, gate_to(node_id));
    }
    return furthest;
}

std::pair<view_map, view_map> path_policy::views_of(const moment& at,
                                                    const notes::path_view& view) const {
    view_map running{{at.rules.node_id, &view}};
    view_map joined = running;
    for (const peer_sight& peer : at.input.peers) {
        // Without a view, only knet's link over the ring shows that it has a Corosync.
        if (!at.input.has_corosync || !peer.is_running() || !(peer.view || peer.is_ring_sound)) {
            continue;
        }
        const notes::path_view* const theirs = peer.view ? &*peer.view : nullptr;
        running.emplace(peer.node_id, theirs);
        const ring_gate to_it = gate_to(peer.node_id);
        const bool is_waiting =
            split_report_of(theirs).gate == ring_gate::arriving && to_it != ring_gate::arriving;
        if (!is_waiting && to_it != ring_gate::closed) {
            joined.emplace(peer.node_id, theirs);
        }
    }
    return {std::move(running), std::move(joined)};
}

void path_policy::add_standings(const moment& at, const view_map& joined, notes::path_view& view) {
    const sensor::own_network& own = at.input.network;
    const bool counts_relay = at.rules.counts_relay(at.input.proxmox);
    std::set<std::uint32_t> apart;
    for (const auto& [node_id, choice] : decision_.peers) {
        if (choice.is_apart) {
            apart.insert(node_id);
        }
    }
    for (std::size_t index = 0; view.report && index < view.report->networks.size(); ++index) {
        view.report->networks[index].stands = own_standing(own, index, joined, apart, counts_relay);
    }
}

// `joined` is empty if those nodes are in one partition.
partition_map path_policy::judge_split(const moment& at, const view_map& running,
                                       const view_map& joined) {
    const auto map_for = [&](const view_map& views) {
        return map_of(at.rules, views, at.input.votes, decision_.blamed, at.input.proxmox);
    };
    const tie_rank former = std::exchange(partitions_, map_for(running)).rank;
    // The rank stays while the ring is shut. A port that flaps looks sound while it is up, and a
    // node without network still bids on the disk while its diskhbd is away.
    const bool is_shut = std::ranges::any_of(states_, [&](const auto& each) {
        return (running.contains(each.first) || !each.second.has_network) &&
               each.second.gate.state() >= gate_state::held;
    });
    if (is_shut && partitions_.rank <= tie_rank::unranked && former > tie_rank::unranked) {
        partitions_.rank = former;
    }
    partition_map found = joined.empty()      ? partition_map()
                          : joined == running ? partitions_
                                              : map_for(joined);
    // A member that has just fallen silent may be paused or cut off. The rest would fence it if
    // the ring joined them, and the control would not.
    const bool has_carried = std::ranges::any_of(
        states_, [](const auto& each) { return each.second.gate.has_carried(); });
    const auto unseen = std::ranges::find_if(at.input.peers, [&](const peer_sight& peer) {
        return states_.at(peer.node_id).lacks_ring ||
               (!has_carried && peer.silent_for && !peer.is_running() &&
                *peer.silent_for < at.rules.token + at.rules.consensus);
    });
    if (is_proven(found.verdict) && unseen != at.input.peers.end()) {
        found.verdict = split_verdict::no_evidence;
        found.node_id = unseen->node_id;
    }
    return found;
}

peer_case path_policy::case_of(const moment& at, const peer_sight& peer, const partition_map& found,
                               const view_map& running) const {
    const peer_choice& choice = decision_.peers.at(peer.node_id);
    const bool is_reached = reaches(choice.reasons.reach);
    const bool is_closed = gate_to(peer.node_id) == ring_gate::closed;
    if (is_reached && (is_closed || !choice.is_apart)) {
        return peer_case::reached;
    }
    if (!at.needs_evidence || at.input.is_drill) {
        return peer_case::joined;
    }
    if (choice.is_apart && gate_of(peer, at.rules.node_id) == ring_gate::closed) {
        return peer_case::closes;
    }
    const auto theirs = running.find(peer.node_id);
    if (arrival_.is_arriving() ||
        (theirs != running.end() && split_report_of(theirs->second).gate == ring_gate::arriving)) {
        return peer_case::arrives;
    }
    if (theirs == running.end()) {
        return peer_case::unheard;
    }
    if (!choice.is_apart) {
        return peer_case::joined;
    }
    if (is_proven(found.verdict)) {
        return peer_case::proven;
    }
    // The disk would give its vote to either half, and so perhaps to the one without clients.
    const bool is_toss =
        at.rules.arbiter == config::quorum_arbiter::disk &&
        partitions_.rank == tie_rank::unranked &&
        found.verdict != split_verdict::uncarried_subnet &&
        (peer.unanswered_for >= ranked_after || choice.reasons.is == peer_case::unranked);
    return is_toss ? peer_case::unranked : peer_case::unproven;
}

void path_policy::follow_gates(const moment& at, notes::path_view& view) {
    const path_input& input = at.input;
    view.report = input.network.report;
    if (view.report) {
        view.report->split = {own_gate(), input.network.has_uncarried_subnet,
                              input.network.call_sign};
    }
    const auto [running, joined] = views_of(at, view);
    const cluster_map sides(at.rules.node_id, running, &notes::path_entry::is_reached);
    bool is_split = false;
    bool hears_others = false;
    for (auto& [node_id, choice] : decision_.peers) {
        choice.is_apart =
            joined.contains(node_id) && !std::ranges::binary_search(sides.own_side(), node_id);
        is_split |= choice.is_apart;
        hears_others |= states_.at(node_id).is_present;
    }
    add_standings(at, joined, view);
    const partition_map found = judge_split(at, running, is_split ? joined : view_map());
    decision_.split = found.verdict;
    decision_.arrival = arrival_.step(
        {at.rules.may_close(), at.needs_evidence, input.has_corosync, input.votes.is_quorate,
         std::ranges::any_of(view.entries, &notes::path_entry::is_reached), hears_others,
         input.is_drill, is_proven(found.verdict)},
        at.now, at.passed);

    const bool never_closes = input.is_drill || at.rules.services == config::service_rule::stay ||
                              input.proxmox == config::proxmox_state::idle;
    for (const peer_sight& peer : input.peers) {
        gate& to_it = states_.at(peer.node_id).gate;
        const peer_case is = case_of(at, peer, found, running);
        decision_.peers.at(peer.node_id).reasons.is = is;
        if (never_closes || (!at.needs_evidence && to_it.state() != gate_state::closed)) {
            to_it = {};
        } else {
            to_it.step(at.rules, is, cause_in(found, peer.node_id, is), at.passed);
        }
    }
    if (view.report && view.report->split) {
        view.report->split->gate = own_gate();
    }
}

void path_policy::follow_blame(const moment& at, notes::path_view& view) {
    const time wait = at.rules.services == config::service_rule::unset
                          ? time{quick_mark}
                          : at.rules.token + at.rules.consensus;
    blame_input input{.views = {{at.rules.node_id, &view}},
                      .wait = steps_in(wait),
                      .is_drill = at.input.is_drill};
    for (const peer_sight& peer : at.input.peers) {
        // A view from before a fault would look better than ours.
        if (!at.input.has_corosync || !peer.view || peer.silent_for >= stumble) {
            continue;
        }
        input.views.emplace(peer.node_id, &*peer.view);
        // After a longer silence, it is the better side that is new, as when a switch returns.
        // But knet may have hidden the loss until now: it is slow to give up a link that is new.
        const bool was_hidden = at.now - states_.at(peer.node_id).reached_at < falter;
        const time silent_most = (was_hidden ? 3 : 1) * at.rules.token;
        const time silent = peer.unanswered_for <= silent_most ? peer.unanswered_for : time{0};
        const time lossy =
            (peer.up & peer.answering) != 0 ? states_.at(peer.node_id).lossy_for : time{0};
        input.lost_for[peer.node_id] = steps_in(std::max(silent, lossy));
    }
    view.has_lost_other_network = at.input.network.has_lost_other_network;
    decision_.blamed = blame_.step(at.rules, input);
}

takeover_reason path_policy::judge_takeover(const moment& at) const {
    // During a ballot, quorum may be missing for a moment.
    if (!at.input.votes.is_quorate && at.input.votes.of_device == 0) {
        return takeover_reason::no_quorum;
    }
    if (!at.needs_evidence && own_gate() != ring_gate::closed) {
        return takeover_reason::never_closes;
    }
    if (partitions_.rank != tie_rank::better) {
        return takeover_reason::not_better;
    }
    return own_gate() == ring_gate::arriving ? takeover_reason::arriving
                                             : takeover_reason::better_half;
}

notes::ring_offer path_policy::offer_to(const moment& at, const peer_sight& peer) {
    peer_state& state = states_.at(peer.node_id);
    if (is_ring_needed_ && peer.is_beating()) {
        state.is_distrusted = false;
    }
    const offer_reason reason = judge_offer(at, peer);
    decision_.peers[peer.node_id].reasons.offer = reason;
    if (reason == offer_reason::not_heard_yet) {
        return notes::ring_offer::unknown;
    }
    return reason == offer_reason::offered ? notes::ring_offer::yes : notes::ring_offer::no;
}

offer_reason path_policy::judge_offer(const moment& at, const peer_sight& peer) const {
    const peer_state& state = states_.at(peer.node_id);
    if (gate_to(peer.node_id) == ring_gate::closed) {
        return offer_reason::closed;
    }
    if (!peer.silent_for && at.now - state.known_at < patience(at.rules.token)) {
        return offer_reason::not_heard_yet;
    }
    if (!state.is_present) {
        return offer_reason::absent;
    }
    return state.is_distrusted ? offer_reason::unsteady : offer_reason::offered;
}

void path_policy::choose_gate(const moment& at, const peer_sight& peer) {
    const peer_state& state = states_.at(peer.node_id);
    peer_choice& choice = decision_.peers[peer.node_id];
    ring_gate own = gate_to(peer.node_id);
    if (own < ring_gate::suspended) {
        // knet could join the cluster before this daemon notices that Corosync has started.
        const bool waits = own == ring_gate::arriving || !at.input.has_corosync;
        own = waits && at.rules.may_close() ? ring_gate::arriving : ring_gate::open;
    }
    const ring_gate theirs = state.is_present ? gate_of(peer, at.rules.node_id) : ring_gate::open;
    choice.gate = std::max(own, theirs);
    choice.cause = own > ring_gate::arriving && own >= theirs
                       ? state.gate.cause()
                       : closing_cause{theirs == ring_gate::open ? closing_reason::none
                                                                 : closing_reason::by_other,
                                       peer.node_id};
    choice.opens_in = state.gate.opens_in();
    const bool keeps_out = own == ring_gate::arriving && at.needs_evidence && at.input.has_corosync;
    choice.is_shut = keeps_out || theirs != ring_gate::open || own >= ring_gate::suspended;
    choice.holds_back = state.gate.state() != gate_state::open;
    // With a link, knet takes data that it would drop in the control.
    choice.keeps_link = state.gate.has_carried() && choice.gate != ring_gate::closed;
    // A token that ARP has kept may arrive late, and its sender would then part first.
    choice.drops_token = state.gate.state() >= gate_state::held && peer.up == 0 &&
                         peer.is_ring_sound && at.input.has_corosync;
    choice.reasons.mute = judge_mute(at, peer, choice.is_shut);
    choice.muted =
        choice.reasons.mute == mute_reason::yields ? state.proven_loss : notes::link_set{0};
}

// With its quicker pings, knet would keep a lossy link that it loses without diskhb.
mute_reason path_policy::judge_mute(const moment& at, const peer_sight& peer, bool is_shut) const {
    if (!is_shut) {
        return mute_reason::ring_not_shut;
    }
    if (!at.needs_evidence) {
        return mute_reason::no_evidence_needed;
    }
    const bool yields = partitions_.could_others_go_on && partitions_.rank != tie_rank::better;
    if (yields && peer.is_beating()) {
        return mute_reason::yields;
    }
    return yields ? mute_reason::not_heard : mute_reason::does_not_yield;
}

void path_policy::choose_ring(const moment& at, const peer_sight& peer, const node_pair* gap,
                              notes::path_entry& entry) {
    peer_state& state = states_.at(peer.node_id);
    peer_choice& choice = decision_.peers[peer.node_id];
    if (state.is_excluded != (gap != nullptr)) {
        state.is_excluded = gap != nullptr;
        state.excluded_changed_at = at.now;
    }
    const bool do_views_agree = at.now - state.excluded_changed_at >= views_agree;
    const bool is_needed = at.needs_ring(state);
    // A diskhbd that has just started has no view for a moment.
    const bool has_news = state.is_present && (peer.view || do_views_agree);
    if (gate_to(peer.node_id) >= ring_gate::suspended) {
        state.own = notes::stand_back::time_limit;
    } else if (is_needed && state.is_distrusted) {
        state.own = notes::stand_back::unsteady;
    } else if (is_needed && gap != nullptr &&
               (do_views_agree || state.own != notes::stand_back::no)) {
        state.own = notes::stand_back::partial;
        choice.gap = *gap;
    } else if (!is_needed || has_news) {
        state.own = notes::stand_back::no;
    }
    entry.stands_back = state.own;

    // The other node knows better why it offers no ring.
    const notes::path_entry* const back =
        state.is_present ? entry_of(peer, at.rules.node_id) : nullptr;
    const bool concerns_us = !state.has_network || choice.is_shut;
    const notes::stand_back theirs =
        back != nullptr && concerns_us ? back->stands_back : notes::stand_back::no;
    choice.is_theirs = theirs > state.own;
    choice.stands_back = std::max(theirs, state.own);
    choice.keeps_link &= choice.stands_back == notes::stand_back::no ||
                         choice.stands_back == notes::stand_back::time_limit;
    choice.stall = state.stall;
    choice.steady_needed = state.steady_needed;
    const bool seems_dead = peer.silent_for >= dead_after(at.rules.token);
    if (choice.stands_back == notes::stand_back::no || seems_dead) {
        state.seen_apart = {};
    } else if (peer.is_beating()) {
        state.seen_apart += choice.stands_back == notes::stand_back::unsteady ? at.passed : arrival;
    }
    state.seen_apart = std::min<time>(state.seen_apart, arrival);
    choice.is_in_effect = state.seen_apart == arrival;
}

void path_policy::choose_network(const moment& at, const peer_sight& peer,
                                 notes::path_entry& entry) {
    peer_choice& choice = decision_.peers[peer.node_id];
    entry.faulty = peer.faulty;
    entry.loss_percent = peer.loss_percent;
    const notes::path_entry* const back = entry_of(peer, at.rules.node_id);
    // All packets to a node that sends no receipts would be copied for ever.
    const bool have_receipts = at.input.has_tap && back != nullptr && peer.view->acknowledges;
    choice.reasons.duplicates = judge_duplicates(peer, have_receipts, choice.stands_back);
    choice.may_copy = choice.reasons.duplicates == duplicate_reason::allowed;
    const bool is_carried = choice.may_copy && peer.is_ring_sound;
    choice.avoided =
        is_carried ? static_cast<notes::link_set>(entry.faulty | back->faulty) : notes::link_set{0};
    choice.their_loss_percent = is_carried ? back->loss_percent : std::uint8_t{0};
}

}  // namespace diskhb::paths
