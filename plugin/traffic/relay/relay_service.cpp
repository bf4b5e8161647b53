// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_service.hpp"

#include <fmt/format.h>

#include "base/thread_name.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/sensor/client_evidence.hpp"
#include "plugin/traffic/relay/relay_scope.hpp"
#include "plugin/volume/volume_interfaces.hpp"

namespace diskhb::ringd {
namespace {

constexpr unsigned relay_messages_most = 256;
constexpr unsigned steps_per_filter_check = 20;
constexpr unsigned steps_per_volume_check = 300;
constexpr unsigned steps_kept_open = 20;
// The kernel has other business too; on Corosync's networks, it asks for the lost node once a
// second.
constexpr int arp_of_all = 7;
constexpr int arp_per_witness = 3;
constexpr int arp_on_return = 3;

// Never one that the host has withdrawn: the firewall's rules for the port may have gone with it.
// Nor a tentative one: the host would take its announcement for a duplicate, and disable it.
std::vector<net::ip_address> addresses_to_relay(const network_facts& port) {
    std::vector<net::ip_address> all = port.addresses;
    std::erase_if(all, [&](const auto& each) {
        return !each.is_routable_unicast() || port.tentative.contains(each);
    });
    std::stable_partition(all.begin(), all.end(),
                          [&](const auto& each) { return port.fixed.contains(each); });
    all.resize(std::min(all.size(), relay_message::addresses_most));
    return all;
}

bool is_on_link(const net::ip_address& address, const network_facts& port) {
    return address.is_routable_unicast() && next_hop_to(address, port.routes) == address;
}

}  // namespace

relay_service::relay_service(boost::asio::io_context& loop, ring_traffic& ring, const parts& others)
    : the_(others),
      link_{ring},
      cut_(link_, others.inlet),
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

// Corosync's, to the nodes in the port's subnet.
std::vector<peer_path> relay_service::paths_by(const network_facts& port) const {
    std::vector<peer_path> found;
    std::ranges::copy_if(
        the_.config.peers.paths, std::back_inserter(found), [&](const peer_path& path) {
            return path.link && port.fixed.contains(path.source) && is_on_link(path.address, port);
        });
    return found;
}

// Only members help each other: a node that is out could reach a fence device otherwise.
std::vector<std::uint32_t> relay_service::candidates_for(const network_facts& port) const {
    const auto partners = the_.paths.partners();
    const auto paths = paths_by(port);
    std::vector<std::uint32_t> found;
    std::ranges::copy_if(partners, std::back_inserter(found), [&](std::uint32_t each) {
        return !port.cluster_link || std::ranges::count(paths, each, &peer_path::node_id) != 0;
    });
    return found;
}

// The address by which the neighbours find the port's network among their own.
std::optional<net::ip_address> relay_service::name_of(const network_facts& port) const {
    if (const auto paths = paths_by(port); !paths.empty()) {
        return paths.front().source;
    }
    const auto addresses = addresses_to_relay(port);
    return addresses.empty() ? std::nullopt : std::optional(addresses.front());
}

std::string relay_service::why_not_covered(const network_facts& port) const {
    auto reason = seen_.own->tables ? daemon::why_not_covered(port, *seen_.own->tables, to_volumes_)
                                    : std::string();
    if (reason.empty() && (port.cluster_link ? paths_by(port).empty() : !port.is_shared)) {
        // A neighbour must go on passing stray packets, whatever becomes of the other node.
        const bool is_in_use = lent_.contains(port.link.name);
        return is_in_use ? "" : "no other node is in its subnet";
    }
    return reason;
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
                 volumes = volume_paths(link_.ring.config().roles)]() mutable {
        name_this_thread("dhb-san-ways");
        try {
            net::netlink kernel;
            known = daemon::interfaces_to(volumes, kernel);
        } catch (const std::exception&) {  // NOLINT(bugprone-empty-catch): the former result stands
        }
        result.set_value(std::move(known));
    }).detach();
}

void relay_service::on_message(std::uint32_t from, std::span<const std::byte> bytes) {
    const auto message = parse_relay_message(bytes);
    if (!message) {
        return;
    }
    const bool is_request = message->kind == relay_kind::request;
    const auto& networks = seen_.own->networks;
    const auto port = std::ranges::find_if(networks, [&](const network_facts& each) {
        const bool fits = is_request ? each.has_carrier && is_on_link(message->port, each) &&
                                           std::ranges::count(each.addresses, message->port) == 0
                                     : name_of(each) == message->port;
        return fits && states_.contains(each.link.name) &&
               std::ranges::count(candidates_for(each), from) != 0;
    });
    if (port == networks.end()) {
        return;
    }
    for (const peer_path& path : paths_by(*port)) {
        if (path.node_id == from) {
            node_macs_[path.address] = message->mac;
        }
    }
    if (is_request) {
        on_request(from, *port, *message);
    } else {
        on_offer(from, *port, *message);
    }
}

void relay_service::step() {
    seen_ = the_.network.latest();
    filter_ = {seen_.own->of_nodes, {storage_ports.begin(), storage_ports.end()}};
    filter_.remote_ports.insert(the_.config.paths.qnetd_port);
    follow_volumes();
    auto former = std::exchange(states_, {});
    uncovered_.clear();
    for (const network_facts& port : seen_.own->networks) {
        if (!daemon::has_subnet(port)) {
            continue;
        }
        if (auto reason = why_not_covered(port); !reason.empty()) {
            uncovered_[port.link.name] = std::move(reason);
            continue;
        }
        states_.insert(former.extract(port.link.name));
        follow_port(port);
    }
    ++steps_;
    follow_lent_ports();
    want_detours();
    journal_.step(report());
    decisions_.step(relay_now());
}

// --- The node that has lost its port.

void relay_service::follow_port(const network_facts& port) {
    own_port& state = states_[port.link.name];
    state.claimed.clear();
    const net::host_network* const host = seen_.own->tables.get();
    if (host != nullptr &&
        (is_lost(seen_.verdict_on(port)) || steps_ % steps_per_filter_check == 0)) {
        state.obstacle = the_.inlet.obstacle(the_.kernel, *host, port.link.index);
    }
    ask(port, decide(port).to_ask);
}

relay_policy::action relay_service::decide(const network_facts& port) {
    own_port& state = states_[port.link.name];
    // A NIC that is unplugged on all nodes is no reason to load the ring for good.
    const bool may_ask = state.obstacle.empty() && (port.cluster_link || port.is_lit_elsewhere);
    const auto candidates = may_ask ? candidates_for(port) : std::vector<std::uint32_t>();
    const std::uint32_t former = state.policy.neighbour();
    auto action = state.recorder.step(state.policy, seen_.verdict_on(port), candidates, relay_now(),
                                      {the_.config.node_id, port.link.name, decisions_, the_.log});
    if (state.policy.neighbour() != former) {
        state.confirmed.clear();
    }
    // After a repair, the way is left to expire, so that no packet on it is lost.
    if (state.policy.neighbour() != 0) {
        keep_way(port);
    } else if (former != 0 && is_lost(seen_.verdict_on(port))) {
        cut_.set(port.link.index, {});
    }
    if (lent_port* const speaker = action.announces ? lend(port) : nullptr) {
        speaker->with_claims(
            [&](auto& claims) { claims.announce_own(addresses_to_relay(port), relay_now()); });
    }
    return action;
}

void relay_service::ask(const network_facts& port, const std::set<std::uint32_t>& nodes) {
    const auto name = nodes.empty() ? std::nullopt : name_of(port);
    if (!name || !port.link.mac) {
        return;
    }
    for (const std::uint32_t node_id : nodes) {
        relay_message request{.port = *name, .mac = *port.link.mac};
        if (node_id == states_[port.link.name].policy.neighbour()) {
            request.addresses = addresses_to_relay(port);
            request.is_proven = is_proven(port.relay);
        }
        if (node_id != 0) {
            link_.tell(node_id, request);
        }
    }
}

void relay_service::on_offer(std::uint32_t from, const network_facts& port,
                             const relay_message& offer) {
    own_port& state = states_[port.link.name];
    state.recorder.take_offer(from, offer.offer, relay_now());
    if (state.policy.neighbour() == from) {
        state.confirmed = offer.addresses;
        if (offer.mtu_bytes < std::min(port.link.mtu_bytes, net::mtu_bytes_max)) {
            state.at_best = relay_state::smaller_mtu;
        } else {
            state.at_best =
                offer.has_node_as_client ? relay_state::node_is_client : relay_state::complete;
        }
    } else if (state.policy.neighbour() == 0) {
        decide(port);  // the next step may come after TCP's next attempt
        ask(port, {state.policy.neighbour()});
        want_detours();
    }
}

void relay_service::keep_way(const network_facts& port) {
    cut_port way{states_[port.link.name].policy.neighbour(),
                 port.link.mac.value_or(net::mac_address()),
                 addresses_to_relay(port),
                 port.routes,
                 filter_,
                 relay_now() + relay_lifetime};
    // A [[route]] keeps the packets that it had before the fault.
    for (const route_config& route : the_.config.routes) {
        for (const net::ip_prefix& prefix : route.prefixes) {
            if (route.user(the_.config.node_id) != nullptr) {
                way.routes.push_back({prefix, route.gateway, port.link.index, {}, 0, UINT32_MAX});
            }
        }
    }
    cut_.set(port.link.index, std::move(way));
}

void relay_service::add_detour(const network_facts& port, kernel_wish& all) {
    const ring_config& ring = link_.ring.config();
    const auto with_ports = fmt::format("meta l4proto {{ 6, 17 }} th dport != {{ {} }}",
                                        fmt::join(filter_.remote_ports, ", "));
    for (const std::string& match : {with_ports, std::string("meta l4proto { 1, 58 }")}) {
        all.diverted.push_back({port.link.name, match, ring.link,
                                link_.ring.route_interface_index(),
                                std::min(port.link.mtu_bytes, ring.mtu_bytes), cut_.path_mtus()});
    }
}

void relay_service::want_detours() {
    kernel_wish wanted;
    sensor::relay_way way{{}, link_.ring.route_interface_index(), link_.ring.config().link};
    for (const auto& [name, state] : states_) {
        if (state.policy.neighbour() != 0) {
            add_detour(*seen_.network(name), wanted);
            way.relayed[seen_.network(name)->link.index] = state.at_best;
        }
    }
    if (way.relayed.empty()) {
        cut_.forget_paths();
    } else if (!the_.shared.table_error().empty()) {
        way.relayed.clear();  // a probe would pass, but nothing else
    }
    the_.network.take_relay(std::move(way));
    for (const auto& [name, port] : lent_) {
        if (const network_facts* const found = seen_.network(name);
            found != nullptr && !port->taken().empty()) {
            wanted.taken[name] = {port->taken(),
                                  found->link.kind == "bridge" ? found->link.mac : std::nullopt};
        }
    }
    the_.shared.want(reconciler::owner::relay, std::move(wanted));
}

// --- The neighbour.

void relay_service::on_request(std::uint32_t from, const network_facts& port,
                               relay_message request) {
    const bool can_help = states_[port.link.name].policy.neighbour() == 0;
    lent_port* const lent = can_help ? lend(port) : nullptr;
    if (lent == nullptr) {
        return;
    }
    std::erase_if(request.addresses, [&](const net::ip_address& each) {
        return filter_.nodes.contains(each) &&
               std::ranges::none_of(the_.config.peers.paths, [&](const auto& other) {
                   return other.address == each && other.node_id == from;
               });
    });
    relay_message offer{relay_kind::offer, request.port,
                        port.view.state == rules::network_state::answers ? relay_offer::gateway
                                                                         : relay_offer::carrier,
                        port.link.mac.value_or(net::mac_address())};
    lent->with_claims([&](address_claims& claims) {
        claims.take(from, request, relay_now());
        offer.addresses = claims.claimed(relay_now())[from];
        // `peers` carries the version of IP in which the nodes know each other here.
        offer.has_node_as_client =
            std::ranges::any_of(claims.asked_by_nodes(from), [&](const auto& each) {
                return std::ranges::count(port.fixed, each.family, &net::ip_address::family) == 0;
            });
    });
    offer.mtu_bytes = static_cast<std::uint16_t>(std::min(port.link.mtu_bytes, net::mtu_bytes_max));
    states_[port.link.name].proven[from] = request.is_proven;
    link_.tell(from, offer);
    want_detours();
}

lent_port* relay_service::lend(const network_facts& port) {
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

void relay_service::update(lent_port& lent, const network_facts& port) {
    const net::host_network* const host = seen_.own->tables.get();
    if (host == nullptr || !port.link.mac) {
        return;
    }
    port_surroundings around{.mac = *port.link.mac,
                             .addresses = port.addresses,
                             .filter = filter_,
                             .index = port.link.index,
                             .senders = seen_.own->senders,
                             .mtu_bytes = port.link.mtu_bytes};
    for (const net::interface_address& each : host->addresses) {
        around.reserved.insert(each.address);
    }
    around.reserved.insert(port.gateways.begin(), port.gateways.end());
    for (const net::neighbour_entry& each : host->neighbours) {
        if (filter_.nodes.contains(each.address)) {
            node_macs_.try_emplace(each.address, each.mac);
        } else if (each.interface_index == port.link.index &&
                   std::ranges::count(port.gateways, each.address) != 0) {
            around.gateways.push_back({each.address, each.mac});
        }
    }
    for (const auto& [address, mac] : node_macs_) {
        around.node_macs.insert(mac);
    }
    const int witnesses = std::max(1, static_cast<int>(seen_.own->hosts_asked_by_arp));
    // A port that only takes its own addresses back has had its answer, so the questions end.
    const int least = lent.taken().empty() ? arp_on_return : 1;
    // VLANs may share one port of the switch.
    const int all = port.cluster_link ? arp_of_all : arp_of_all + 1;
    const int left = (all - arp_per_witness * witnesses) / static_cast<int>(lent_.size());
    lent.update(std::move(around), static_cast<std::size_t>(std::max(least, left)));
}

// --- Status.

void relay_service::report_port(const network_facts& port, control::relay_status& status) const {
    const std::string& name = port.link.name;
    const own_port& state = states_.at(name);
    const std::uint32_t own = the_.config.node_id;
    const auto obstacle =
        state.policy.neighbour() == 0 ? state.obstacle : the_.shared.table_error();
    status.interfaces.push_back({name, obstacle.empty(), obstacle});
    // A filter on some further NIC does not lower the state of a healthy cluster.
    if (!obstacle.empty() && port.cluster_link) {
        status.problems.push_back(fmt::format("the relay stays off for {}: {}", name, obstacle));
    } else if (obstacle.empty() && !state.confirmed.empty()) {
        auto& relayed = status.ports.emplace_back(
            relayed_port(the_.config.paths, own, state.policy.neighbour(), name, state.confirmed));
        relayed.proven = is_proven(port.relay);
        relayed.shortfall = has_clients(port, seen_.own->use) ? shortfall_of(port.relay) : "";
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
    const peer_traffic& counts = link_.traffic;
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
    for (const auto& [name, reason] : uncovered_) {
        status.interfaces.push_back({name, false, reason});
    }
    return status;
}

}  // namespace diskhb::ringd
