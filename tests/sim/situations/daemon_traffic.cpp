// SPDX-License-Identifier: BSD-3-Clause
// The stand-ins for peer_service and relay_service. Their messages take no time.
#include "daemon.hpp"

namespace diskhb::situations {

void simulated_daemon::step_peers() {
    peer_input_.seen = seen_;
    peer_input_.shut_out = outcome().shut_out;
    peer_input_.hearers.clear();
    if (peers_.needs_hearers(seen_)) {
        for (const peer_status& peer : rings_.front().engine.peers) {
            if (peer.hears_us) {
                peer_input_.hearers.push_back({peer.node_id, 0, peer.heard_ago});
            }
        }
    }
    const auto todo = peers_.step(peer_input_, now());
    peers_.take_routes(
        [this](const ringd::peer_path&) {
            return kernel_.hangs() ? "the kernel does not answer" : std::string();
        },
        now());
    has_uncarried_subnet_ = !peers_.why_uncarried().empty();
    if (todo.has_new_paths) {
        probes_.set_paths(peers_.probed_paths(), config_.paths.avoids_faulty_network);
    }
    for (const auto& [path, probe] : todo.probes) {
        send_ring_probe(path->node_id - 1, probe);
    }
    survey(todo.subnets);
}

bool simulated_daemon::routes_to_ring(const net::ip_address& address) const {
    const auto found = peers_.paths().find(address);
    return found != peers_.paths().end() && found->second.is_on_ring;
}

// The other node needs its address, which its ring's interface may hold while it routes back.
bool simulated_daemon::tunnels_to(unsigned node, unsigned network) const {
    const simulated_daemon* const other = over_volume(node);
    if (other == nullptr || has(shut_, node) || has(other->shut_, node_)) {
        return false;
    }
    const auto back = other->peers_.paths().find(plan_.of(node_, network));
    return back != other->peers_.paths().end() && back->second.is_allowed() &&
           (around_.wires.has_address(node, network) ||
            (back->second.wants_ring && traffic::may_hold(back->second.source)));
}

// No firewall of a situation looks at the ring's interface.
void simulated_daemon::send_ring_probe(unsigned to, const ringd::peer_probe& probe) {
    simulated_daemon* const other = over_volume(to);
    if (other == nullptr) {
        return;
    }
    auto todo = other->peers_.take_probe(node_ + 1, probe, now());
    if (todo.injects) {
        todo = other->peers_.take_firewall_test(probe, now());
    }
    if (todo.reply) {
        other->send_ring_probe(node_, *todo.reply);
    }
}

// No host of a situation has storage on a subnet, a tunnel, or a filter that the survey would find.
void simulated_daemon::survey(const traffic::subnet_actions& todo) {
    traffic::subnet_input& found = peer_input_.subnets = {};
    if (todo.survey_scope) {
        found.scope.emplace();
    }
    if (todo.survey_filters) {
        auto& verdicts = found.filters.emplace();
        for (const traffic::surveyed_path& each : *todo.survey_filters) {
            verdicts[each.path.address] = {};
        }
    }
    for (const auto& each : todo.questions) {
        const unsigned network = address_plan::place_of(each.whom).network;
        const unsigned whom = around_.others.holder_of(each.whom);
        if (whom != hosts_most && around_.others.answers(node_, whom, network, packet::arp)) {
            found.arp_answers.push_back(
                {each.interface_index, {each.whom, plan_.shown_mac_of(whom, network)}});
        }
    }
    for (const auto& [node_id, list] : todo.lists) {
        if (simulated_daemon* const other = over_volume(node_id - 1)) {
            other->peers_.take_list(node_ + 1, list);
        }
    }
    if (todo.record) {
        files_.subnets = *todo.record;
    }
}

void simulated_daemon::step_relay() {
    std::set<std::string> names;
    for (const auto& [network, port] : lent_) {
        if (const sensor::network_facts* const found = seen_.network(port.index)) {
            names.insert(found->link.name);
        }
    }
    relay_.take_snapshot(seen_, {}, names);
    for (const auto& todo : relay_.step(outcome().partners, now())) {
        act(todo);
    }
    for (auto each = lent_.begin(); each != lent_.end();) {
        auto& [network, port] = *each;
        const sensor::network_facts* const found = seen_.network(port.index);
        if (found == nullptr || !relay_.covered().contains(found->link.name) ||
            port.claims.is_idle()) {
            each = lent_.erase(each);
            continue;
        }
        lend(*found);
        speak(network, port);
        ++each;
    }
    sensor_.take_relayed(relay_.relayed());
}

void simulated_daemon::act(const traffic::relay_broker::port_actions& todo) {
    const sensor::network_facts& port = *todo.port;
    if (todo.way) {
        ways_.at(plan_.network_at(port.link.index)) = {*todo.way,
                                                       at_.now + traffic::relay_lifetime};
    }
    if (lent_port* const speaker = todo.announces ? lend(port) : nullptr) {
        speaker->claims.announce_own(traffic::addresses_to_relay(port), now());
    }
    for (const auto& [node_id, request] : todo.requests) {
        if (simulated_daemon* const other = over_volume(node_id - 1)) {
            other->take_message(node_, request);
        }
    }
}

void simulated_daemon::take_message(unsigned from, const traffic::relay_message& message) {
    const auto& partners = outcome().partners;
    const sensor::network_facts* const port = relay_.admit(from + 1, message, partners);
    if (port == nullptr) {
        return;
    }
    if (message.kind == traffic::relay_kind::offer) {
        if (const auto todo = relay_.take_offer(from + 1, *port, message, partners, now())) {
            act(*todo);
            sensor_.take_relayed(relay_.relayed());
        }
    } else if (lent_port* const lent = lend(*port)) {
        const auto offer = relay_.take_request(from + 1, *port, message, lent->claims, now());
        speak(plan_.network_at(lent->index), *lent);
        around_.daemons[from]->take_message(node_, offer);
    }
}

simulated_daemon::lent_port* simulated_daemon::lend(const sensor::network_facts& port) {
    if (!port.link.mac || !seen_.own->tables) {
        return nullptr;
    }
    lent_port& lent = lent_[plan_.network_at(port.link.index)];
    lent.index = port.link.index;
    lent.around = relay_.surroundings_of(port);
    lent.budget.limit_arp(relay_.arp_limit(port, lent_.size(), !lent.claims.taken().empty()));
    return &lent;
}

void simulated_daemon::speak(unsigned network, lent_port& port) {
    port.claims.step(now());
    for (const net::neighbour_message& each : port.budget.take_messages()) {
        around_.others.speak(node_, network, each);
    }
}

void simulated_daemon::hear(unsigned network, const net::neighbour_message& message) {
    if (const auto port = lent_.find(network); port != lent_.end()) {
        port->second.claims.hear(message, now());
    }
}

std::optional<outsiders::onward> simulated_daemon::passes_on(const net::ip_address& address,
                                                             bool is_proof) {
    const unsigned network = address_plan::place_of(address).network;
    const auto port = lent_.find(network);
    if (port == lent_.end()) {
        return std::nullopt;
    }
    traffic::address_claims& claims = port->second.claims;
    const auto [node_id, stray_to] = claims.way_to(address, plan_.mac_of(router, network), now());
    if (stray_to) {
        return outsiders::onward{address_plan::owner_of(*stray_to)};
    }
    const simulated_daemon* const cut = node_id == 0 ? nullptr : over_volume(node_id - 1);
    if (cut == nullptr || !claims.may_send(node_id, address, now())) {
        return std::nullopt;
    }
    const relayed_way& back = cut->ways_.at(network);
    const bool is_shut = has(shut_, cut->node_) || has(cut->shut_, node_);
    return back.neighbour == node_ + 1 && at_.now < back.until && (is_proof || !is_shut)
               ? std::optional(outsiders::onward{cut->node_, true})
               : std::nullopt;
}

}  // namespace diskhb::situations
