// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/relay/relay_service.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include "plugin/daemon/message_ids.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::ringd {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - relay_begins (warning): a node has lost its port, and a neighbour answers for its addresses
// - relay_ends (info): that has ended; the text says how much was relayed

namespace {

constexpr unsigned relay_messages_most = 256;
constexpr unsigned steps_per_filter_check = 20;
constexpr unsigned steps_kept_open = 20;
// The kernel asks for the lost node once a second, and has other business too.
constexpr int arp_of_all = 7;
constexpr int arp_per_witness = 3;
constexpr int arp_on_return = 3;

std::vector<net::ip_address> addresses_to_relay(const port_facts& port) {
    std::vector all(port.fixed.begin(), port.fixed.end());
    std::ranges::copy_if(port.addresses, std::back_inserter(all), [&](const auto& each) {
        return each.is_routable_unicast() && !port.fixed.contains(each);
    });
    all.resize(std::min(all.size(), relay_message::addresses_most));
    return all;
}

}  // namespace

relay_service::relay_service(boost::asio::io_context& loop, running_ring& ring, const parts& others)
    : the_(others),
      link_{ring},
      cut_(link_, others.inlet),
      inbox_(loop, relay_messages_most, std::bind_front(&relay_service::on_message, this)) {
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

bool relay_service::on_datagram(std::uint32_t from, std::span<const std::byte> bytes) {
    const auto kind = relay_kind_of(bytes);
    bool is_passed = false;
    if (kind == relay_kind::inbound) {
        is_passed = cut_.deliver(from, bytes);
    } else if (kind == relay_kind::outbound) {
        const std::lock_guard guard(lock_);
        is_passed = std::ranges::any_of(
            lent_, [&](const auto& each) { return each.second->send(from, bytes); });
    } else if (kind) {
        inbox_.put(from, bytes);
    }
    if (is_passed) {
        link_.traffic.received.add(bytes.size());
    }
    return kind.has_value();
}

// Only members help each other: a node that is out could reach a fence device otherwise.
std::vector<peer_path> relay_service::paths_by(const port_facts& port) const {
    const auto partners = the_.paths.partners();
    std::vector<peer_path> found;
    std::ranges::copy_if(the_.config.peers.paths, std::back_inserter(found),
                         [&](const peer_path& path) {
                             return path.link && port.fixed.contains(path.source) &&
                                    partners.contains(path.node_id) &&
                                    next_hop_to(path.address, port.routes) == path.address;
                         });
    return found;
}

void relay_service::on_message(std::uint32_t from, std::span<const std::byte> bytes) {
    const auto message = parse_relay_message(bytes);
    if (!message) {
        return;
    }
    const bool is_request = message->kind == relay_kind::request;
    for (const auto& [name, port] : the_.evidence.ports()) {
        for (const peer_path& path : paths_by(port)) {
            if (path.node_id != from ||
                message->port != (is_request ? path.address : path.source)) {
                continue;
            }
            node_macs_[path.address] = message->mac;
            if (is_request) {
                on_request(path, port, *message);
            } else {
                on_offer(from, port, *message);
            }
        }
    }
}

void relay_service::step() {
    filter_ = {the_.watch.addresses_of_nodes(), {storage_ports.begin(), storage_ports.end()}};
    filter_.remote_ports.insert(the_.config.paths.qnetd_port);
    auto former = std::exchange(states_, {});
    for (const auto& [name, port] : the_.evidence.ports()) {
        const auto is_here = [&fixed = port.fixed](const peer_path& path) {
            return path.link && fixed.contains(path.source);
        };
        if (std::ranges::any_of(the_.config.peers.paths, is_here)) {
            states_.insert(former.extract(name));
            follow_port(port);
        }
    }
    ++steps_;
    follow_lent_ports();
    keep_kernel();
    log_changes();
}

// --- The node that has lost its port.

void relay_service::follow_port(const port_facts& port) {
    own_port& state = states_[port.link.name];
    state.claimed.clear();
    const auto findings = the_.paths.findings();
    // The neighbours examine their ports too, so that their offers are ready.
    const bool misses_node = std::ranges::any_of(paths_by(port), [&](const peer_path& path) {
        const auto found = findings.find(path.address);
        return found != findings.end() && found->second.verdict.missed >= port_signs::doubt_after;
    });
    if (misses_node || !port.has_carrier || state.policy.owes_announcement()) {
        the_.evidence.doubt(port.link.name);
    }
    const net::host_network* const host = the_.watch.host();
    if (host != nullptr && (is_lost(port.verdict) || steps_ % steps_per_filter_check == 0)) {
        state.obstacle = the_.inlet.obstacle(the_.kernel, *host, port.link.index);
    }
    ask(port, decide(port).to_ask);
}

relay_policy::action relay_service::decide(const port_facts& port) {
    own_port& state = states_[port.link.name];
    std::vector<std::uint32_t> candidates;
    if (state.obstacle.empty()) {
        std::ranges::transform(paths_by(port), std::back_inserter(candidates), &peer_path::node_id);
    }
    const std::uint32_t former = state.policy.neighbour();
    auto action = state.policy.step(port.verdict, candidates, relay_now());
    if (state.policy.neighbour() != former) {
        state.confirmed.clear();
    }
    // After a repair, the way is left to expire, so that no packet on it is lost.
    if (state.policy.neighbour() != 0) {
        keep_way(port);
    } else if (former != 0 && is_lost(port.verdict)) {
        cut_.set(port.link.index, {});
    }
    if (lent_port* const speaker = action.announces ? lend(port) : nullptr) {
        speaker->with_claims(
            [&](auto& claims) { claims.announce_own(addresses_to_relay(port), relay_now()); });
    }
    return action;
}

void relay_service::ask(const port_facts& port, const std::set<std::uint32_t>& nodes) {
    for (const peer_path& path : the_.config.peers.paths) {
        if (port.link.mac && nodes.contains(path.node_id) && path.link &&
            port.fixed.contains(path.source)) {
            relay_message request{.port = path.source, .mac = *port.link.mac};
            if (path.node_id == states_[port.link.name].policy.neighbour()) {
                request.addresses = addresses_to_relay(port);
            }
            link_.tell(path.node_id, request);
        }
    }
}

void relay_service::on_offer(std::uint32_t from, const port_facts& port,
                             const relay_message& offer) {
    own_port& state = states_[port.link.name];
    state.policy.take_offer(from, offer.offer, relay_now());
    if (state.policy.neighbour() == from) {
        state.confirmed = offer.addresses;
    } else if (state.policy.neighbour() == 0) {
        decide(port);  // the next step may come after TCP's next attempt
        ask(port, {state.policy.neighbour()});
        keep_kernel();
    }
}

void relay_service::keep_way(const port_facts& port) {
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

void relay_service::add_detour(const port_facts& port, detour& all) const {
    const ring_config& ring = link_.ring.config();
    const auto with_ports = fmt::format("meta l4proto {{ 6, 17 }} th dport != {{ {} }}",
                                        fmt::join(filter_.remote_ports, ", "));
    for (const std::string& match : {with_ports, std::string("meta l4proto { 1, 58 }")}) {
        all.diverted.push_back({port.link.name, match, ring.link,
                                link_.ring.route_interface_index(),
                                std::min(port.link.mtu_bytes, ring.mtu_bytes)});
    }
    // For a host whose network manager has deleted them with the carrier.
    for (net::prefix_route route : port.routes) {
        const auto own = std::ranges::find(port.fixed, route.destination.address.family,
                                           &net::ip_address::family);
        route.source = own == port.fixed.end() ? std::nullopt : std::optional(*own);
        route.table_id = net::spare_port_table_id;
        all.spare.push_back(route);
    }
}

void relay_service::keep_kernel() {
    detour wanted;
    std::set<net::ip_address> held;
    for (const auto& [name, state] : states_) {
        if (state.policy.neighbour() != 0) {
            const port_facts& port = the_.evidence.ports().at(name);
            add_detour(port, wanted);
            held.insert(port.fixed.begin(), port.fixed.end());
        }
    }
    for (const auto& [name, port] : lent_) {
        if (!port->taken().empty()) {
            wanted.taken[name] = port->taken();
        }
    }
    the_.peers.hold(held);
    the_.shared.set(detours::user::relay, std::move(wanted));
}

// --- The neighbour.

void relay_service::on_request(const peer_path& path, const port_facts& port,
                               relay_message request) {
    the_.evidence.doubt(port.link.name);
    const bool can_help = port.has_carrier && states_[port.link.name].policy.neighbour() == 0;
    lent_port* const lent = can_help ? lend(port) : nullptr;
    if (lent == nullptr) {
        return;
    }
    std::erase_if(request.addresses, [&](const net::ip_address& each) {
        return filter_.nodes.contains(each) &&
               std::ranges::none_of(the_.config.peers.paths, [&](const auto& other) {
                   return other.address == each && other.node_id == path.node_id;
               });
    });
    relay_message offer{relay_kind::offer, request.port,
                        port.reaches_gateway ? relay_offer::gateway : relay_offer::carrier,
                        port.link.mac.value_or(net::mac_address())};
    lent->with_claims([&](address_claims& claims) {
        claims.take(path.node_id, request, relay_now());
        offer.addresses = claims.claimed(relay_now())[path.node_id];
    });
    link_.tell(path.node_id, offer);
    keep_kernel();
}

lent_port* relay_service::lend(const port_facts& port) {
    const std::string& name = port.link.name;
    if (!port.link.mac || the_.watch.host() == nullptr) {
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
        if (state != states_.end() &&
            the_.evidence.ports().at(each->first).link.index == lent.index()) {
            update(lent, the_.evidence.ports().at(each->first));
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

void relay_service::update(lent_port& lent, const port_facts& port) {
    const net::host_network* const host = the_.watch.host();
    if (host == nullptr || !port.link.mac) {
        return;
    }
    port_surroundings around{.mac = *port.link.mac, .addresses = port.addresses, .filter = filter_};
    for (const net::interface_address& each : host->addresses) {
        around.reserved.insert(each.address);
    }
    for (const net::witness& each : port.witnesses.gateways) {
        around.reserved.insert(each.address);
    }
    for (const net::neighbour_entry& each : host->neighbours) {
        if (filter_.nodes.contains(each.address)) {
            node_macs_.try_emplace(each.address, each.mac);
        }
    }
    for (const auto& [address, mac] : node_macs_) {
        around.node_macs.insert(mac);
    }
    const int witnesses = std::max(1, static_cast<int>(the_.watch.hosts_asked_by_arp()));
    // A port that only takes its own addresses back has had its answer, so the questions end.
    const int least = lent.taken().empty() ? arp_on_return : 1;
    // VLANs may share one port of the switch.
    const int left = (arp_of_all - arp_per_witness * witnesses) / static_cast<int>(lent_.size());
    lent.update(std::move(around), static_cast<std::size_t>(std::max(least, left)));
}

// --- Status and journal.

control::relayed_port_status relay_service::status_of(
    std::uint32_t node_id, std::uint32_t neighbour, const std::string& port,
    const std::vector<net::ip_address>& addresses) const {
    const auto name = [&names = the_.config.paths.names](std::uint32_t whose) {
        return names.contains(whose) && !names.at(whose).empty() ? names.at(whose)
                                                                 : fmt::format("node {}", whose);
    };
    control::relayed_port_status status{node_id,         name(node_id), neighbour,
                                        name(neighbour), port,          {}};
    for (const net::ip_address& each : addresses) {
        status.addresses.push_back(net::to_string(each));
    }
    return status;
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
    const std::uint32_t own = the_.config.node_id;
    for (const auto& [name, state] : states_) {
        const auto obstacle = state.policy.neighbour() == 0 ? state.obstacle : the_.shared.error();
        if (!obstacle.empty()) {
            status.problems.push_back(
                fmt::format("the relay stays off for {}: {}", name, obstacle));
        } else if (!state.confirmed.empty()) {
            status.ports.push_back(status_of(own, state.policy.neighbour(), name, state.confirmed));
        }
        if (!state.error.empty()) {
            status.problems.push_back(state.error);
        }
        for (const auto& [node_id, addresses] : state.claimed) {
            status.ports.push_back(status_of(node_id, own, name, addresses));
        }
    }
    return status;
}

void relay_service::log_changes() {
    const control::relay_status before = std::exchange(logged_, report());
    const auto is_in = [](const control::relay_status& status, const auto& port) {
        return std::ranges::any_of(status.ports, [&](const auto& each) {
            return each.node == port.node && each.neighbour == port.neighbour &&
                   each.interface == port.interface;
        });
    };
    for (const auto& each : before.ports) {
        if (!is_in(logged_, each)) {
            daemon::log_event(
                the_.log, spdlog::level::info,
                fmt::format("relay: {} no longer relays for {}; {} B sent and {} B received so far",
                            each.neighbour_name, each.name, logged_.bytes_sent,
                            logged_.bytes_received),
                daemon::message_id::relay_ends);
        }
    }
    for (const auto& each : logged_.ports) {
        if (!is_in(before, each)) {
            daemon::log_event(
                the_.log, spdlog::level::warn,
                fmt::format("relay: {} relays for {} on {}: {}", each.neighbour_name, each.name,
                            each.interface, fmt::join(each.addresses, ", ")),
                daemon::message_id::relay_begins);
        }
    }
    for (const std::string& each : logged_.problems) {
        if (std::ranges::count(before.problems, each) == 0) {
            the_.log.warn("{}", each);
        }
    }
}

}  // namespace diskhb::ringd
