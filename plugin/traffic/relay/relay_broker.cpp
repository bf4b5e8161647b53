// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_broker.hpp"

#include "base/assert.hpp"
#include "plugin/traffic/relay/next_hops.hpp"
#include "plugin/traffic/relay/relay_scope.hpp"

namespace diskhb::traffic {
namespace {

constexpr unsigned steps_per_filter_check = 20;
// The kernel has other business too; on Corosync's networks, it asks for the lost node once a
// second.
constexpr int arp_of_all = 7;
constexpr int arp_per_witness = 3;
constexpr int arp_on_return = 3;

bool is_on_link(const net::ip_address& address, const sensor::network_facts& port) {
    return address.is_routable_unicast() && next_hop_to(address, port.routes) == address;
}

}  // namespace

// Never one that the host has withdrawn: the firewall's rules for the port may have gone with it.
// Nor a tentative one: the host would take its announcement for a duplicate, and disable it.
std::vector<net::ip_address> addresses_to_relay(const sensor::network_facts& port) {
    std::vector<net::ip_address> all = port.addresses;
    std::erase_if(all, [&](const auto& each) {
        return !each.is_routable_unicast() || port.tentative.contains(each);
    });
    std::stable_partition(all.begin(), all.end(),
                          [&](const auto& each) { return port.fixed.contains(each); });
    all.resize(std::min(all.size(), relay_message::addresses_most));
    return all;
}

// Corosync's, to the nodes in the port's subnet.
std::vector<const ringd::peer_path*> relay_broker::paths_by(
    const sensor::network_facts& port) const {
    std::vector<const ringd::peer_path*> found;
    for (const ringd::peer_path& path : config_.peers.paths) {
        if (path.link && port.fixed.contains(path.source) && is_on_link(path.address, port)) {
            found.push_back(&path);
        }
    }
    return found;
}

// Only members help each other: a node that is out could reach a fence device otherwise.
std::vector<std::uint32_t> relay_broker::candidates_for(const sensor::network_facts& port,
                                                        const node_set& partners) const {
    const auto paths = paths_by(port);
    std::vector<std::uint32_t> found;
    std::ranges::copy_if(partners, std::back_inserter(found), [&](std::uint32_t each) {
        return !port.cluster_link || std::ranges::contains(paths, each, &ringd::peer_path::node_id);
    });
    return found;
}

// The address by which the neighbours find the port's network among their own.
std::optional<net::ip_address> relay_broker::name_of(const sensor::network_facts& port) const {
    if (const auto paths = paths_by(port); !paths.empty()) {
        return paths.front()->source;
    }
    const auto addresses = addresses_to_relay(port);
    return addresses.empty() ? std::nullopt : std::optional(addresses.front());
}

std::vector<const sensor::network_facts*> relay_broker::take_snapshot(
    sensor::snapshot seen, const std::set<std::string>& to_volumes,
    const std::set<std::string>& lent) {
    seen_ = std::move(seen);
    const net::host_network* const host = seen_.own->tables.get();
    auto former = std::exchange(covered_, {});
    uncovered_.clear();
    std::vector<const sensor::network_facts*> to_check;
    for (const sensor::network_facts& port : seen_.own->networks) {
        if (!has_subnet(port)) {
            continue;
        }
        const std::string& name = port.link.name;
        auto reason = host != nullptr ? why_not_covered(port, *host, to_volumes) : "";
        // A neighbour must go on passing stray packets, whatever becomes of the other node.
        if (reason.empty() && !lent.contains(name) &&
            (port.cluster_link ? paths_by(port).empty() : !port.is_shared)) {
            reason = "no other node is in its subnet";
        }
        if (!reason.empty()) {
            uncovered_[name] = std::move(reason);
            continue;
        }
        covered_.insert(former.extract(name));
        covered_.try_emplace(name);
        if (host != nullptr &&
            (steps_ % steps_per_filter_check == 0 || is_lost(seen_.verdict_on(port)))) {
            to_check.push_back(&port);
        }
    }
    ++steps_;
    return to_check;
}

void relay_broker::take_obstacle(const sensor::network_facts& port, std::string obstacle) {
    covered_.at(port.link.name).obstacle = std::move(obstacle);
}

const sensor::network_facts* relay_broker::admit(std::uint32_t from, const relay_message& message,
                                                 const node_set& partners) {
    const bool is_request = message.kind == relay_kind::request;
    const auto& networks = seen_.own->networks;
    const auto port = std::ranges::find_if(networks, [&](const sensor::network_facts& each) {
        const bool fits = is_request ? each.has_carrier && is_on_link(message.port, each) &&
                                           !std::ranges::contains(each.addresses, message.port)
                                     : name_of(each) == message.port;
        return fits && covered_.contains(each.link.name) &&
               std::ranges::contains(candidates_for(each, partners), from);
    });
    if (port == networks.end()) {
        return nullptr;
    }
    for (const ringd::peer_path* const path : paths_by(*port)) {
        if (path->node_id == from) {
            node_macs_[path->address] = message.mac;
        }
    }
    // A port that is relayed itself cannot help.
    return is_request && covered_.at(port->link.name).policy.neighbour() != 0 ? nullptr : &*port;
}

relay_filter relay_broker::filter() const {
    relay_filter made{seen_.own->of_nodes, {storage_ports.begin(), storage_ports.end()}};
    made.remote_ports.insert(config_.paths.qnetd_port);
    return made;
}

// --- The node that has lost its port.

std::vector<relay_broker::port_actions> relay_broker::step(const node_set& partners, time now) {
    std::vector<port_actions> all;
    for (const sensor::network_facts& port : seen_.own->networks) {
        if (!has_subnet(port) || !covered_.contains(port.link.name)) {
            continue;
        }
        port_actions todo{&port};
        ask(todo, decide(todo, partners, now).to_ask);
        if (todo.way || todo.announces || !todo.requests.empty()) {
            all.push_back(std::move(todo));
        }
    }
    return all;
}

relay_policy::action relay_broker::decide(port_actions& todo, const node_set& partners, time now) {
    const sensor::network_facts& port = *todo.port;
    covered_port& state = covered_.at(port.link.name);
    // A NIC that is unplugged on all nodes is no reason to load the ring for good.
    const bool may_ask = state.obstacle.empty() && (port.cluster_link || port.is_lit_elsewhere);
    const auto candidates = may_ask ? candidates_for(port, partners) : std::vector<std::uint32_t>();
    const std::uint32_t former = state.policy.neighbour();
    const sensor::port_verdict verdict = seen_.verdict_on(port);
    auto action = step_ ? step_(port, state.policy, verdict, candidates, now)
                        : state.policy.step(verdict, candidates, now);
    if (state.policy.neighbour() != former) {
        state.confirmed.clear();
    }
    // After a repair, the way is left to expire, so that no packet on it is lost.
    if (state.policy.neighbour() != 0 || (former != 0 && is_lost(verdict))) {
        todo.way = state.policy.neighbour();
    }
    todo.announces = action.announces;
    return action;
}

void relay_broker::ask(port_actions& todo, const node_set& nodes) const {
    const sensor::network_facts& port = *todo.port;
    const auto name = nodes.empty() ? std::nullopt : name_of(port);
    if (!name || !port.link.mac) {
        return;
    }
    for (const std::uint32_t node_id : nodes) {
        relay_message request{.port = *name, .mac = *port.link.mac};
        if (node_id == covered_.at(port.link.name).policy.neighbour()) {
            request.addresses = addresses_to_relay(port);
            request.is_proven = sensor::is_proven(port.relay);
        }
        if (node_id != 0) {
            todo.requests.emplace_back(node_id, std::move(request));
        }
    }
}

std::optional<relay_broker::port_actions> relay_broker::take_offer(
    std::uint32_t from, const sensor::network_facts& port, const relay_message& offer,
    const node_set& partners, time now) {
    covered_port& state = covered_.at(port.link.name);
    state.policy.take_offer(from, offer.offer, now);
    if (state.policy.neighbour() == from) {
        state.confirmed = offer.addresses;
        if (offer.mtu_bytes < std::min(port.link.mtu_bytes, net::mtu_bytes_max)) {
            state.at_best = sensor::relay_state::smaller_mtu;
        } else {
            state.at_best = offer.has_node_as_client ? sensor::relay_state::node_is_client
                                                     : sensor::relay_state::complete;
        }
    } else if (state.policy.neighbour() == 0) {
        port_actions todo{&port};
        decide(todo, partners, now);  // the next step may come after TCP's next attempt
        ask(todo, {state.policy.neighbour()});
        return todo;
    }
    return std::nullopt;
}

std::map<int, sensor::relay_state> relay_broker::relayed() const {
    std::map<int, sensor::relay_state> all;
    for (const auto& [name, state] : covered_) {
        if (state.policy.neighbour() != 0) {
            all[seen_.network(name)->link.index] = state.at_best;
        }
    }
    return all;
}

// --- The neighbour.

relay_message relay_broker::take_request(std::uint32_t from, const sensor::network_facts& port,
                                         relay_message request, address_claims& claims,
                                         time now) const {
    std::erase_if(request.addresses, [&](const net::ip_address& each) {
        return seen_.own->of_nodes.contains(each) &&
               std::ranges::none_of(config_.peers.paths, [&](const auto& other) {
                   return other.address == each && other.node_id == from;
               });
    });
    relay_message offer{relay_kind::offer, request.port,
                        port.view.state == notes::network_state::answers ? relay_offer::gateway
                                                                         : relay_offer::carrier,
                        port.link.mac.value_or(net::mac_address())};
    claims.take(from, request, now);
    offer.addresses = claims.claimed(now)[from];
    // `peers` carries the version of IP in which the nodes know each other here.
    offer.has_node_as_client =
        std::ranges::any_of(claims.asked_by_nodes(from), [&](const auto& each) {
            return !std::ranges::contains(port.fixed, each.family, &net::ip_address::family);
        });
    offer.mtu_bytes = static_cast<std::uint16_t>(std::min(port.link.mtu_bytes, net::mtu_bytes_max));
    return offer;
}

port_surroundings relay_broker::surroundings_of(const sensor::network_facts& port) {
    DISKHB_ASSERT(seen_.own->tables && port.link.mac);
    const net::host_network* const host = seen_.own->tables.get();
    port_surroundings around{.mac = *port.link.mac,
                             .addresses = port.addresses,
                             .filter = filter(),
                             .index = port.link.index,
                             .senders = seen_.own->senders,
                             .mtu_bytes = port.link.mtu_bytes};
    for (const net::interface_address& each : host->addresses) {
        around.reserved.insert(each.address);
    }
    around.reserved.insert(port.gateways.begin(), port.gateways.end());
    for (const net::neighbour_entry& each : host->neighbours) {
        if (seen_.own->of_nodes.contains(each.address)) {
            node_macs_.try_emplace(each.address, each.mac);
        } else if (each.interface_index == port.link.index &&
                   std::ranges::contains(port.gateways, each.address)) {
            around.gateways.push_back({each.address, each.mac});
        }
    }
    for (const auto& [address, mac] : node_macs_) {
        around.node_macs.insert(mac);
    }
    return around;
}

std::size_t relay_broker::arp_limit(const sensor::network_facts& port, std::size_t ports_lent,
                                    bool has_taken) const {
    const int witnesses = std::max(1, static_cast<int>(seen_.own->hosts_asked_by_arp));
    // A port that only takes its own addresses back has had its answer, so the questions end.
    const int least = has_taken ? 1 : arp_on_return;
    // VLANs may share one port of the switch.
    const int all = port.cluster_link ? arp_of_all : arp_of_all + 1;
    const int left = (all - arp_per_witness * witnesses) / static_cast<int>(ports_lent);
    return static_cast<std::size_t>(std::max(least, left));
}

}  // namespace diskhb::traffic
