// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_service.hpp"

#include <fmt/format.h>

#include "base/thread_name.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/sensor/client_evidence.hpp"
#include "plugin/volume/volume_interfaces.hpp"

namespace diskhb::traffic {
namespace {

constexpr unsigned relay_messages_most = 256;
constexpr unsigned steps_per_volume_check = 300;
constexpr unsigned steps_kept_open = 20;

}  // namespace

relay_service::relay_service(boost::asio::io_context& loop, ring_traffic& ring, const parts& others)
    : the_(others),
      link_{ring},
      cut_(link_, others.inlet),
      broker_(others.config, std::bind_front(&relay_service::record_step, this)),
      journal_(others.log),
      inbox_(loop, relay_messages_most, std::bind_front(&relay_service::on_message, this)) {
    daemon::name_threads(slow_, 1, "dhb-lent-ports");
    ring.set_relay(std::bind_front(&cut_ports::send, &cut_),
                   std::bind_front(&relay_service::on_datagram, this));
}

void relay_service::stop() {
    for (const auto& [name, port] : lent_) {
        port->with_claims([](address_claims& claims) { claims.expire(relay_now()); });
    }
    const std::lock_guard guard(lock_);
    for (const auto& [name, port] : std::exchange(lent_, {})) {
        port->close();
    }
    the_.inlet.release();
}

bool relay_service::on_datagram(std::uint32_t from, ring_datagram datagram) {
    const auto bytes = datagram.bytes;
    const auto kind = relay_kind_of(bytes);
    const bool is_packet = kind == relay_kind::inbound || kind == relay_kind::outbound;
    if (is_packet && link_.ring.ring().packets().shuts_out(from) && !is_relay_proof(*kind, bytes)) {
        return true;
    }
    bool is_passed = false;
    if (kind == relay_kind::inbound) {
        is_passed = cut_.deliver(from, datagram);
    } else if (kind == relay_kind::outbound) {
        const std::lock_guard guard(lock_);
        is_passed = std::ranges::any_of(
            lent_, [&](const auto& each) { return each.second->send(from, datagram); });
    } else if (kind) {
        inbox_.put(from, bytes);
    }
    if (is_passed) {
        link_.traffic.received.add(bytes.size());
    }
    return kind.has_value();
}

void relay_service::follow_volumes() {
    if (next_to_volumes_.valid() &&
        next_to_volumes_.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
        to_volumes_ = next_to_volumes_.get();
    }
    if (steps_ % steps_per_volume_check != 0 || next_to_volumes_.valid()) {
        return;
    }
    std::promise<std::set<std::string>> result;
    next_to_volumes_ = result.get_future();
    // An attribute of a storage session can block while the session recovers.
    std::thread([result = std::move(result), known = to_volumes_,
                 volumes = ringd::volume_paths(link_.ring.config().roles)]() mutable {
        name_this_thread("dhb-san-ways");
        try {
            net::netlink kernel;
            known = volume::interfaces_to(volumes, kernel);
        } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): the former result stands
        }
        result.set_value(std::move(known));
    }).detach();
}

void relay_service::on_message(std::uint32_t from, std::span<const std::byte> bytes) {
    const auto message = parse_relay_message(bytes);
    const auto partners = the_.paths.partners();
    const sensor::network_facts* const port =
        message ? broker_.admit(from, *message, partners) : nullptr;
    if (port == nullptr) {
        return;
    }
    if (message->kind == relay_kind::request) {
        on_request(from, *port, *message);
        return;
    }
    const auto now = relay_now();
    states_[port->link.name].recorder.take_offer(from, message->offer, now);
    if (const auto todo = broker_.take_offer(from, *port, *message, partners, now)) {
        act(*todo);
        want_detours();
    }
}

void relay_service::step() {
    follow_volumes();
    std::set<std::string> lent;
    for (const auto& [name, port] : lent_) {
        lent.insert(name);
    }
    for (const auto* const port : broker_.take_snapshot(the_.network.latest(), to_volumes_, lent)) {
        broker_.take_obstacle(
            *port, the_.inlet.obstacle(the_.kernel, *seen_.own->tables, port->link.index));
    }
    std::erase_if(states_,
                  [&](const auto& each) { return !broker_.covered().contains(each.first); });
    for (const auto& [name, port] : broker_.covered()) {
        states_[name].claimed.clear();
    }
    for (const auto& todo : broker_.step(the_.paths.partners(), relay_now())) {
        act(todo);
    }
    ++steps_;
    follow_lent_ports();
    want_detours();
    journal_.step(report());
    decisions_.step(relay_now());
}

// --- The node that has lost its port.

relay_policy::action relay_service::record_step(const sensor::network_facts& port,
                                                relay_policy& policy, sensor::port_verdict verdict,
                                                const std::vector<std::uint32_t>& candidates,
                                                relay_policy::time now) {
    return states_[port.link.name].recorder.step(
        policy, verdict, candidates, now,
        {the_.config.node_id, port.link.name, decisions_, the_.log});
}

void relay_service::act(const relay_broker::port_actions& todo) {
    const sensor::network_facts& port = *todo.port;
    if (todo.way) {
        cut_.set(port.link.index, *todo.way == 0 ? cut_port() : way_by(*todo.way, port));
    }
    if (lent_port* const speaker = todo.announces ? lend(port) : nullptr) {
        speaker->with_claims(
            [&](auto& claims) { claims.announce_own(addresses_to_relay(port), relay_now()); });
    }
    for (const auto& [node_id, request] : todo.requests) {
        link_.tell(node_id, request);
    }
}

cut_port relay_service::way_by(std::uint32_t neighbour, const sensor::network_facts& port) const {
    cut_port way{neighbour,
                 port.link.mac.value_or(net::mac_address()),
                 addresses_to_relay(port),
                 port.routes,
                 broker_.filter(),
                 relay_now() + relay_lifetime};
    // A [[route]] keeps the packets that it had before the fault.
    for (const ringd::route_config& route : the_.config.routes) {
        for (const net::ip_prefix& prefix : route.prefixes) {
            if (route.user(the_.config.node_id) != nullptr) {
                way.routes.push_back({prefix, route.gateway, port.link.index, {}, 0, UINT32_MAX});
            }
        }
    }
    return way;
}

void relay_service::add_detour(const sensor::network_facts& port, firewall::kernel_wish& all) {
    const ringd::ring_config& ring = link_.ring.config();
    const auto with_ports = fmt::format("meta l4proto {{ 6, 17 }} th dport != {{ {} }}",
                                        fmt::join(broker_.filter().remote_ports, ", "));
    for (const std::string& match : {with_ports, std::string("meta l4proto { 1, 58 }")}) {
        all.diverted.push_back({port.link.name, match, ring.link,
                                link_.ring.route_interface_index(),
                                std::min(port.link.mtu_bytes, ring.mtu_bytes), cut_.path_mtus()});
    }
}

void relay_service::want_detours() {
    firewall::kernel_wish wanted;
    sensor::sensor::relay_way way{broker_.relayed(), link_.ring.route_interface_index(),
                                  link_.ring.config().link};
    for (const auto& [index, at_best] : way.relayed) {
        add_detour(*seen_.network(index), wanted);
    }
    if (way.relayed.empty()) {
        cut_.forget_paths();
    } else if (!the_.shared.table_error().empty()) {
        way.relayed.clear();  // a probe would pass, but nothing else
    }
    the_.network.take_relay(std::move(way));
    for (const auto& [name, port] : lent_) {
        if (const sensor::network_facts* const found = seen_.network(name);
            found != nullptr && !port->taken().empty()) {
            wanted.taken[name] = {port->taken(),
                                  found->link.kind == "bridge" ? found->link.mac : std::nullopt};
        }
    }
    the_.shared.want(reconciler::owner::relay, std::move(wanted));
}

// --- The neighbour.

void relay_service::on_request(std::uint32_t from, const sensor::network_facts& port,
                               const relay_message& request) {
    lent_port* const lent = lend(port);
    if (lent == nullptr) {
        return;
    }
    relay_message offer;
    lent->with_claims([&](address_claims& claims) {
        offer = broker_.take_request(from, port, request, claims, relay_now());
    });
    states_[port.link.name].proven[from] = request.is_proven;
    link_.tell(from, offer);
    want_detours();
}

lent_port* relay_service::lend(const sensor::network_facts& port) {
    const std::string& name = port.link.name;
    if (!port.link.mac || !seen_.own->tables) {
        return nullptr;
    }
    own_port& state = states_[name];
    state.lent_at = steps_;
    try {
        if (!lent_.contains(name)) {
            auto opened = std::make_unique<lent_port>(port.link, link_, slow_);
            const std::lock_guard guard(lock_);
            lent_[name] = std::move(opened);
        }
    } catch (const std::exception& problem) {
        state.error = problem.what();
        return nullptr;
    }
    state.error.clear();
    update(*lent_[name], port);
    return lent_[name].get();
}

void relay_service::follow_lent_ports() {
    for (auto each = lent_.begin(); each != lent_.end();) {
        const auto state = states_.find(each->first);
        lent_port& lent = *each->second;
        bool is_needed = false;
        if (state != states_.end() && seen_.network(each->first)->link.index == lent.index()) {
            update(lent, *seen_.network(each->first));
            lent.with_claims([&](const address_claims& claims) {
                is_needed = !claims.is_idle() || steps_ - state->second.lent_at < steps_kept_open;
                state->second.claimed = claims.claimed(relay_now());
            });
        }
        if (is_needed) {
            ++each;
            continue;
        }
        std::unique_lock guard(lock_);
        const auto closing = lent_.extract(each++);
        guard.unlock();
        closing.mapped()->close();
    }
}

void relay_service::update(lent_port& lent, const sensor::network_facts& port) {
    if (seen_.own->tables && port.link.mac) {
        lent.update(broker_.surroundings_of(port),
                    broker_.arp_limit(port, lent_.size(), !lent.taken().empty()));
    }
}

// --- Status.

void relay_service::report_port(const sensor::network_facts& port,
                                control::relay_status& status) const {
    const std::string& name = port.link.name;
    const own_port& state = states_.at(name);
    const auto& [policy, own_obstacle, confirmed, at_best] = broker_.covered().at(name);
    const std::uint32_t own = the_.config.node_id;
    const auto obstacle = policy.neighbour() == 0 ? own_obstacle : the_.shared.table_error();
    status.interfaces.push_back({name, obstacle.empty(), obstacle});
    // A filter on some further NIC does not lower the state of a healthy cluster.
    if (!obstacle.empty() && port.cluster_link) {
        status.problems.push_back(fmt::format("the relay stays off for {}: {}", name, obstacle));
    } else if (obstacle.empty() && !confirmed.empty()) {
        auto& relayed = status.ports.emplace_back(
            relayed_port(the_.config.paths, own, policy.neighbour(), name, confirmed));
        relayed.proven = is_proven(port.relay);
        relayed.shortfall =
            sensor::has_clients(port, seen_.own->use) ? shortfall_of(port.relay) : "";
    }
    if (!state.error.empty()) {
        status.problems.push_back(state.error);
    }
    for (const auto& [node_id, addresses] : state.claimed) {
        status.ports.push_back(relayed_port(the_.config.paths, node_id, own, name, addresses));
        if (const auto told = state.proven.find(node_id); told != state.proven.end()) {
            status.ports.back().proven = told->second;
        }
    }
}

control::relay_status relay_service::report() const {
    const ringd::peer_traffic& counts = link_.traffic;
    control::relay_status status{{},
                                 {},
                                 counts.sent.packets,
                                 counts.sent.bytes,
                                 counts.received.packets,
                                 counts.received.bytes,
                                 link_.dropped};
    for (const auto& [name, state] : states_) {
        report_port(*seen_.network(name), status);
    }
    for (const auto& [name, reason] : broker_.uncovered()) {
        status.interfaces.push_back({name, false, reason});
    }
    return status;
}

}  // namespace diskhb::traffic
