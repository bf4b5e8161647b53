// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/peer_carrier.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::traffic {
namespace {

// More than the probes of a path's life.
constexpr std::uint64_t tokens_per_path = std::uint64_t{1} << 32;

ringd::ring_view view_by(const ring_hearer& hearer) {
    return hearer.heard_ago < paths::path_policy::falter ? ringd::ring_view::beating
                                                         : ringd::ring_view::faltering;
}

void step_path(carried_path& state, const ringd::peer_facts& facts, peer_carrier::time now,
               peer_carrier::actions& todo) {
    const ringd::peer_path& path = state.path;
    const auto actions = state.policy.step(facts, now);
    if (actions.probe_ring) {
        const auto token = (state.first_token + *actions.probe_ring) |
                           (actions.probe_firewalls ? ringd::firewall_test_bit : 0);
        todo.probes.emplace_back(&path, ringd::peer_probe{false, path.source, path.address, token});
    }
    if (actions.is_cut_off && !state.is_shut_out) {
        todo.cut_off.push_back(&state);
    }
    // The probes go on for a node that is shut out, so that the choice knows what an open ring
    // would carry, and so that the other node does not suspect a firewall.
    state.uses_ring = actions.use_ring && state.is_allowed();
    const bool wants_ring = state.uses_ring && !state.is_shut_out;
    todo.has_to_route |= std::exchange(state.wants_ring, wants_ring) != wants_ring;
}

peer_carrier::probe_actions accept_probe(carried_path& state, const ringd::peer_probe& probe,
                                         peer_carrier::time now) {
    if (!probe.is_reply) {
        return {&state.path, false,
                ringd::peer_probe{true, probe.source, probe.target, probe.token}};
    }
    state.policy.take_ring_reply((probe.token & ~ringd::firewall_test_bit) - state.first_token,
                                 now);
    return {&state.path};
}

}  // namespace

std::string carried_path::obstacle() const {
    return filters.opens.empty()
               ? filters.drops
               : filters.opens + "; to carry it anyway, list it in peer_addresses";
}

peer_carrier::peer_carrier(ringd::daemon_config& config, std::uint64_t seed,
                           const std::string& record)
    : config_(config), tokens_(seed), subnets_(config, record) {}

void peer_carrier::take_config() {
    subnets_.take_config();
    take_paths();
}

void peer_carrier::take_paths() {
    auto& paths = config_.peers.paths;
    std::erase_if(paths,
                  [](const auto& each) { return each.origin != ringd::path_origin::configured; });
    learned_ = subnets_.paths();
    probed_ = paths;
    std::ranges::copy(learned_, std::back_inserter(probed_));
    std::ranges::copy_if(learned_, std::back_inserter(paths),
                         [](const auto& each) { return each.origin == ringd::path_origin::found; });
    std::erase_if(
        paths_, [&](const auto& each) { return !std::ranges::contains(paths, each.second.path); });
    for (const auto& path : paths) {
        tokens_ = (tokens_ + tokens_per_path) % (ringd::firewall_test_bit / 2);
        paths_.try_emplace(path.address, carried_path{path, tokens_}).first->second.filters =
            subnets_.verdict_on(path);
    }
}

bool peer_carrier::needs_hearers(const sensor::snapshot& seen) const {
    const auto is_well = [&](const auto& each) {
        const auto found = seen.peers->addresses.find(each.first);
        return (found == seen.peers->addresses.end() || found->second.verdict.missed <= 1) &&
               each.second.policy.network_answers();
    };
    return steps_ % steps_per_upkeep == 0 || config_.paths.has_host_list() ||
           !std::ranges::all_of(paths_, is_well);
}

peer_carrier::actions peer_carrier::step(const carrier_input& input, time now) {
    static const sensor::network_finding nothing{};
    const sensor::peer_states& seen = *input.seen.peers;
    actions todo;
    std::set<std::uint32_t> blocked;
    for (auto& [address, state] : paths_) {
        const auto found = seen.addresses.find(address);
        const bool was_unroutable = state.found.is_unroutable;
        state.found = found == seen.addresses.end() ? nothing : found->second;
        // Our own address may have gone, and our route with it.
        todo.has_to_route |= state.wants_ring && state.found.is_unroutable && !was_unroutable;
        if (state.policy.are_probes_blocked()) {
            blocked.insert(state.path.node_id);
        }
    }
    const auto chosen = needs_hearers(input.seen) ? choose_rings(input.hearers) : hearer_map();
    follow_subnets(input, todo);
    if (config_.paths.has_host_list()) {
        compare_hosts(input.seen, chosen, now);
    }
    for (auto& [address, state] : paths_) {
        const std::uint32_t node_id = state.path.node_id;
        ringd::peer_facts facts = facts_of(state, seen.corosync.links);
        facts.are_others_blocked = !state.path.link && blocked.contains(node_id);
        const auto hearer = chosen.find(node_id);
        state.ring = hearer == chosen.end() ? 0 : hearer->second->ring;
        if (hearer != chosen.end() && state.filters.opens.empty()) {
            facts.ring = view_by(*hearer->second);
        }
        state.is_shut_out = input.shut_out.contains(node_id);
        const source_state source = subnets_.source_of(state.path);
        todo.has_to_route |= std::exchange(state.source, source) != source;
        step_path(state, facts, now, todo);
    }
    ++steps_;
    return todo;
}

// For each node, the first ring on which it beats, or else the first on which it hears us.
peer_carrier::hearer_map peer_carrier::choose_rings(const std::vector<ring_hearer>& hearers) {
    hearer_map chosen;
    beating_.clear();
    for (const ring_hearer& each : hearers) {
        const bool is_first_beat =
            view_by(each) == ringd::ring_view::beating && beating_.insert(each.node_id).second;
        if (is_first_beat || !chosen.contains(each.node_id)) {
            chosen[each.node_id] = &each;
        }
    }
    return chosen;
}

void peer_carrier::follow_subnets(const carrier_input& input, actions& todo) {
    doubted_.clear();
    for (const auto& [address, state] : paths_) {
        const ringd::peer_path& path = state.path;
        // Where no probe has ever passed, Corosync's link tells.
        if (path.link && beating_.contains(path.node_id) && state.found.verdict.is_silent() &&
            (!state.policy.is_overruled() ||
             view_of(path.node_id, path.link, input.seen.peers->corosync.links) !=
                 ringd::link_view::up)) {
            doubted_.insert(path.node_id);
        }
    }
    todo.subnets = subnets_.step(input.seen, input.subnets, beating_, doubted_);
    if (todo.subnets.has_new_verdicts) {
        for (auto& [address, state] : paths_) {
            state.filters = subnets_.verdict_on(state.path);
        }
        todo.has_to_route = true;
    }
    todo.has_new_paths = subnets_.paths() != learned_;
    if (todo.has_new_paths) {
        take_paths();
    }
}

// By way of path_service, each note would be up to two steps older.
void peer_carrier::compare_hosts(const sensor::snapshot& seen, const hearer_map& chosen, time now) {
    std::set<net::ip_address> confirmed;
    for (const auto& [address, state] : paths_) {
        if (state.policy.ring_answers(now)) {
            confirmed.insert(address);
        }
    }
    std::map<std::uint32_t, node_note> notes;
    for (const auto& [node_id, hearer] : chosen) {
        notes[node_id] = hearer->note;
    }
    note_ = hosts_.compare(seen, notes, confirmed);
}

ringd::peer_facts peer_carrier::facts_of(const carried_path& state,
                                         const corosync::link_report& links) const {
    const ringd::peer_path& path = state.path;
    ringd::peer_facts facts{state.found.verdict, state.found.is_avoided, ringd::ring_view::absent,
                            view_of(path.node_id, path.link, links)};
    if (state.found.is_drilled && facts.link == ringd::link_view::up && facts.network.is_lost()) {
        facts.link = ringd::link_view::down;
    }
    if (config_.paths.has_host_list()) {
        hosts_.add_facts(path.address, facts);
    }
    if (path.link) {
        facts.knet_delay = config_.peers.knet_delay;
    }
    facts.depends_on_ring = view_of(path.node_id, std::nullopt, links) == ringd::link_view::down;
    return facts;
}

// `wanted`: a link; if unset, all links other than rings together.
ringd::link_view peer_carrier::view_of(std::uint32_t node_id, std::optional<unsigned> wanted,
                                       const corosync::link_report& links) const {
    const auto node = std::ranges::find(links.others, node_id, &corosync::node_links::node_id);
    auto view = ringd::link_view::unknown;
    for (unsigned link = 0; node != links.others.end() && link < node->links.size(); ++link) {
        if (!node->links[link].connected) {
            continue;
        }
        const bool is_ring = std::ranges::contains(config_.rings, link, &ringd::ring_config::link);
        if (!is_ring && wanted.value_or(link) == link) {
            return ringd::link_view::up;
        }
        view = ringd::link_view::down;
    }
    return view;
}

std::vector<const carried_path*> peer_carrier::take_routes(
    const std::function<std::string(const ringd::peer_path&)>& error_of, time now) {
    std::vector<const carried_path*> changed;
    for (auto& [address, state] : paths_) {
        const std::string former = std::exchange(state.route_error, error_of(state.path));
        // A route that is only withheld has not been mended, and must not open the ring again.
        if (state.is_shut_out && state.uses_ring && state.route_error.empty()) {
            state.route_error = former;
        }
        const bool is_on_ring = state.wants_ring && state.route_error.empty();
        const bool has_changed = std::exchange(state.is_on_ring, is_on_ring) != is_on_ring;
        if (has_changed) {
            ++state.changes;
            state.since = now;
        }
        if (has_changed || (!state.route_error.empty() && state.route_error != former)) {
            changed.push_back(&state);
        }
    }
    return changed;
}

void peer_carrier::take_list(std::uint32_t from, subnet_list list) {
    subnets_.take_list(from, std::move(list));
}

// The path whose two addresses the probe names; null if this node has none.
carried_path* peer_carrier::find(const ringd::peer_probe& probe) {
    const auto found = paths_.find(probe.is_reply ? probe.target : probe.source);
    const auto& own = probe.is_reply ? probe.source : probe.target;
    return found != paths_.end() && found->second.path.source == own ? &found->second : nullptr;
}

// Does not verify the token: the ring delivers nothing that is old or from another node.
peer_carrier::probe_actions peer_carrier::take_probe(std::uint32_t from,
                                                     const ringd::peer_probe& probe, time now) {
    subnets_.take_ring_probe(from, probe);
    carried_path* const state = find(probe);
    if (state == nullptr || state->path.node_id != from || !state->is_allowed()) {
        return {};
    }
    // Without a route, the reverse-path filter would drop the test, and the network is lost anyway.
    if (!probe.tests_firewalls() || state->found.is_unroutable) {
        return accept_probe(*state, probe, now);
    }
    state->injected.at(probe.is_reply ? 1 : 0) = probe;
    return {&state->path, true};
}

// Anything on the network can send such a datagram; only the one that we injected counts.
peer_carrier::probe_actions peer_carrier::take_firewall_test(const ringd::peer_probe& probe,
                                                             time now) {
    carried_path* const state = find(probe);
    const std::size_t kind = probe.is_reply ? 1 : 0;
    if (state == nullptr || state->injected.at(kind) != probe) {
        return {};
    }
    state->injected.at(kind).reset();
    return accept_probe(*state, probe, now);
}

std::string peer_carrier::why_uncarried() const {
    for (const auto& [address, state] : paths_) {
        const ringd::peer_path& path = state.path;
        const sensor::network_verdict& verdict = state.found.verdict;
        // The policy distrusts probes that have not passed since the start, but nothing shows that
        // such a network works.
        const bool is_unknown =
            !path.link && !verdict.is_proven && verdict.is_lost() &&
            (path.origin == ringd::path_origin::found || doubted_.contains(path.node_id));
        if (!beating_.contains(path.node_id) || !(state.policy.needs_ring() || is_unknown)) {
            continue;
        }
        auto why = state.obstacle();
        const bool is_withheld = state.is_shut_out && state.uses_ring && state.route_error.empty();
        if (why.empty() && !state.is_on_ring && !is_withheld) {
            why = why_off_ring(state);
        }
        if (!why.empty()) {
            return subnets_.text_of(path) + ": " + why;
        }
    }
    const auto others = subnets_.uncovered(true);
    return others.empty() ? "" : others.front();
}

std::string peer_carrier::why_off_ring(const carried_path& state) const {
    if (state.source == source_state::missing) {
        return fmt::format(
            "this host lacks its address {}; check its lease of DHCP and its network settings",
            net::to_string(state.path.source));
    }
    if (!state.route_error.empty()) {
        return state.route_error;
    }
    if (!state.filters.opens.empty()) {
        return state.obstacle();
    }
    if (state.policy.ban() == ringd::ring_ban::network_works) {
        return fmt::format(
            "the network may still carry other traffic; check it for loss, and that all firewalls "
            "accept UDP port {}",
            config_.peers.port);
    }
    if (state.policy.ban() == ringd::ring_ban::failover) {
        return "that could keep a service on a host that clients cannot reach; repair the network, "
               "or set services = \"stay\" under [paths] on all hosts";
    }
    if (state.policy.is_overruled()) {
        return fmt::format(
            "Corosync reports no loss of that network; if this lasts, check the firewall for UDP "
            "port {}",
            config_.peers.port);
    }
    return fmt::format(
        "it does not answer over the ring; if diskhbd runs there, check that both firewalls accept "
        "UDP port {} on {}",
        config_.peers.port, ringd::route_interface_of(config_.peers.ring));
}

}  // namespace diskhb::traffic
