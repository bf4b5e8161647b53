// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/sensor_core.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::sensor {

namespace {

// Routes and neighbours can change all the time, so their events are not followed.
constexpr unsigned steps_per_reading = 100;
constexpr unsigned steps_per_way = 10;
constexpr unsigned steps_per_relayed_reading = 5;

// A router leads packets for such an address to a NIC's address, and no neighbour takes those.
bool has_routed_address(const net::host_network& host) {
    return std::ranges::any_of(host.addresses, [&](const net::interface_address& each) {
        return each.address.is_routable_unicast() &&
               (each.interface == "lo" || host.link(each.interface_index).kind == "dummy");
    });
}

}  // namespace

std::set<std::string> interfaces_of_rings(const ringd::daemon_config& config) {
    std::set<std::string> names;
    for (const ringd::ring_config& ring : config.rings) {
        names.insert({ring.interface, ring.route_interface});
    }
    return names;
}

bool sensor_core::is_reading_due(const snapshot& last, bool has_news) {
    const host_input& told = last.peers->for_host;
    const auto links = own_links(*last.peers);
    const bool has_other_links = std::exchange(links_, links) != links;
    // The kernel may report a lost carrier a second late.
    const std::size_t doubts = told.doubted.size() + (told.is_in_doubt ? 1 : 0);
    const bool has_new_doubt = std::exchange(doubts_, doubts) < doubts;
    // A detour must end when a new host shows itself.
    const bool looks_for_hosts = has_detours() && steps_ % question_list::steps_per_arp == 0 &&
                                 std::ranges::any_of(own_.networks, [&](const network_facts& each) {
                                     return last.verdict_on(each) == port_verdict::silent;
                                 });
    // Services stay only while the host has its routes.
    const unsigned period = relayed_.empty() ? steps_per_reading : steps_per_relayed_reading;
    is_due_ =
        has_news || has_other_links || has_new_doubt || looks_for_hosts || steps_ % period == 0;
    return is_due_;
}

net::link_addresses sensor_core::own_links(const peer_states& peers) const {
    unsigned rings = 0;
    for (const ringd::ring_config& ring : config_.rings) {
        rings |= 1U << ring.link;
    }
    net::link_addresses links = peers.corosync.links.local_addresses(rings);
    for (const ringd::peer_path& path : config_.peers.paths) {
        if (path.link) {
            links.try_emplace(*path.link, path.source);
        }
    }
    return links;
}

void sensor_core::judge(const peer_states& peers, host_reading reading) {
    if (is_due_ || own_.tables != reading.tables) {
        take_tables(std::move(reading.tables));
        find_ways();
    } else if ((!config_.routes.empty() || config_.paths.qnetd) && steps_ % steps_per_way == 0) {
        find_ways();
    }
    ++steps_;

    host_input input = peers.for_host;
    input.answers = std::move(reading.answers);
    input.may_ask = reading.may_ask;
    input.relay = relay_in(reading);
    questions_.begin_step();
    host_.name_clients(config_.paths.client_networks);
    static_cast<host_states&>(own_) = host_.step(input, questions_);
    own_.summary.call_sign = call_sign_;
}

std::vector<outgoing_question> sensor_core::finish(std::chrono::steady_clock::time_point now) {
    std::vector<outgoing_question> all;
    for (const question& each : questions_.take()) {
        if (const auto addressed = address(each)) {
            all.push_back(*addressed);
        }
    }
    own_.hosts_asked_by_arp = questions_.hosts_asked_by_arp();
    measure_traffic();
    own_.taken_at = now;
    return all;
}

void sensor_core::take_tables(std::shared_ptr<const net::host_network> tables) {
    own_.of_nodes = {config_.cluster_addresses.begin(), config_.cluster_addresses.end()};
    for (const ringd::peer_path& path : config_.peers.paths) {
        own_.of_nodes.insert({path.source, path.address});
    }
    auto fixed = own_.of_nodes;
    for (const ringd::route_config& route : config_.routes) {
        if (const ringd::route_user* const user = route.user(config_.node_id)) {
            fixed.insert(user->source);
        }
    }
    const auto former = std::exchange(own_.tables, std::move(tables));
    // An old reading may show an address that has moved since.
    own_.senders.take(own_.tables ? own_.tables->addresses : std::vector<net::interface_address>(),
                      fixed);
    if (own_.tables && own_.tables != former) {
        host_.take(own_.tables, links_, own_.of_nodes);
    }
}

void sensor_core::find_ways() {
    std::optional<way_out> qnetd;
    if (const auto& host = config_.paths.qnetd) {
        const net::way_to way = kernel_.way_to(*host, {}).value_or(net::way_to());
        qnetd = {way.interface_index, *host, way.gateway.value_or(*host)};
    }
    std::vector<route_target> routes;
    for (const ringd::route_config& route : config_.routes) {
        const ringd::route_user* const user = route.user(config_.node_id);
        routes.push_back(user == nullptr ? route_target()
                                         : route_target{way_by_gateway(route), user->source,
                                                        route.probe_interval});
    }
    host_.aim(qnetd, routes);
}

way_out sensor_core::way_by_gateway(const ringd::route_config& route) const {
    way_out found{0, route.probe, route.gateway};
    if (!own_.tables) {
        return found;
    }
    const auto& links = own_.tables->links;
    if (!route.gateway_interface.empty()) {
        const auto link = std::ranges::find(links, route.gateway_interface, &net::link_info::name);
        found.interface_index = link == links.end() ? 0 : link->index;
    } else if (const auto way = kernel_.way_to(route.gateway, {});
               way && way->on_link &&
               !interfaces_of_rings(config_).contains(
                   own_.tables->link(way->interface_index).name)) {
        // By any other way, the interface to the gateway's own network is down at the moment.
        found.interface_index = way->interface_index;
    }
    return found;
}

relay_input sensor_core::relay_in(host_reading& reading) const {
    relay_input found{config_.peers.relays, relayed_, std::move(reading.relayed_answers)};
    for (auto& [index, at_best] : found.relayed) {
        if (reading.is_forwarding || (own_.tables && has_routed_address(*own_.tables))) {
            at_best = relay_state::forwards;
        } else if (reading.with_bound_servers.contains(index)) {
            at_best = relay_state::bound_server;
        } else if (own_.tables && own_.tables->with_more_routes.contains(index)) {
            at_best = relay_state::policy_routing;  // the relay would not know each next hop
        }
    }
    return found;
}

// Unset if the question cannot be asked, and so counts as unanswered.
std::optional<outgoing_question> sensor_core::address(const question& one) const {
    const int index = one.interface_index;
    if (index == 0) {
        return std::nullopt;
    }
    outgoing_question out{one};
    if (one.kind == question_kind::frame) {
        out.token = call_sign_;
        return out;
    }
    if (one.kind == question_kind::relayed_ping) {
        // The probe is forced into the ring. A service's packets get there only by a route to the
        // NIC.
        const auto way = one.sender ? kernel_.way_to(one.address, one.sender) : std::nullopt;
        const bool is_diverted =
            way && (way->interface_index == index || one.address.is_link_local());
        return is_diverted ? std::optional(out) : std::nullopt;
    }
    if (one.kind == question_kind::ping) {
        // A router keeps its translation, also a wrong one, while pings with one identifier go on.
        constexpr std::uint32_t pings_per_identifier = 8;
        if (one.is_routed) {
            out.identifier = static_cast<std::uint16_t>(one.token / pings_per_identifier);
        } else {
            out.sender = own_.senders.toward(index, one.address);
        }
        return out;
    }
    const auto network =
        std::ranges::find(own_.networks, index, [](const auto& each) { return each.link.index; });
    out.sender = own_.senders.asking_for(index, one.address);
    if (!out.sender || network == own_.networks.end() || !network->link.mac) {
        return std::nullopt;
    }
    out.mac = network->link.mac.value_or(net::mac_address());
    return out;
}

void sensor_core::measure_traffic() {
    constexpr std::uint32_t at_one_megabit = 12000;
    auto former = std::exchange(traffic_, {});
    for (network_facts& each : own_.networks) {
        if (!has_detours() || !each.is_in_doubt || (each.fixed.empty() && each.silent_for == 0)) {
            continue;
        }
        const auto moved = kernel_.moved_bytes(each.link.name);
        if (!moved) {
            continue;
        }
        traffic& seen = traffic_[each.link.index] = former[each.link.index];
        seen.busy <<= 1;
        seen.busy[0] = *moved - std::exchange(seen.moved_bytes, *moved) >= at_one_megabit;
        each.is_busy = seen.busy.count() + 1 >= seen.busy.size();
    }
}

}  // namespace diskhb::sensor
