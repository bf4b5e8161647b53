// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/sensor.hpp"

#include <fmt/core.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>

#include <system_error>

#include "plugin/net/bound_sockets.hpp"

namespace diskhb::ringd {
namespace {

// Routes and neighbours can change all the time, so their events are not followed.
constexpr unsigned steps_per_reading = 100;
constexpr unsigned steps_per_way = 10;
constexpr unsigned steps_per_relayed_reading = 5;

owned_fd link_events() {
    owned_fd made(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE));
    const sockaddr_nl groups{AF_NETLINK, 0, 0,
                             RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    (void)bind(made.get(), reinterpret_cast<const sockaddr*>(&groups), sizeof groups);
    return made;
}

// `peers` keeps an address there that a network manager has taken away with the carrier.
std::set<std::string> interfaces_of_rings(const daemon_config& config) {
    std::set<std::string> names;
    for (const ring_config& ring : config.rings) {
        names.insert({ring.interface, ring.route_interface});
    }
    return names;
}

// A router leads packets for such an address to a NIC's address, and no neighbour takes those.
bool has_routed_address(const net::host_network& host) {
    return std::ranges::any_of(host.addresses, [&](const net::interface_address& each) {
        return each.address.is_routable_unicast() &&
               (each.interface == "lo" || host.link(each.interface_index).kind == "dummy");
    });
}

}  // namespace

sensor::sensor(const daemon_config& config, net::netlink& kernel, bool served_nodes_alone)
    : config_(config), kernel_(kernel), events_(link_events()), host_(served_nodes_alone) {
    for (const route_config& route : config.routes) {
        const int error = (route.probe.family == net::ip_family::v4 ? pings_ : pings6_).error();
        if (error != 0 && route.user(config.node_id) != nullptr) {
            throw setup_error(
                error == EPERM || error == EACCES ? exit_permission : exit_failed,
                fmt::format(
                    "cannot probe a route's gateway via ICMP: {}; this requires CAP_NET_RAW, or "
                    "a net.ipv4.ping_group_range that includes this process's group",
                    std::generic_category().message(error)));
        }
    }
}

void sensor::publish(peer_states peers) {
    auto fresh = std::make_shared<const peer_states>(std::move(peers));
    const std::lock_guard lock(mutex_);
    latest_.peers.swap(fresh);
}

snapshot sensor::latest() const {
    const std::lock_guard lock(mutex_);
    return latest_;
}

void sensor::step() {
    const snapshot last = latest();
    host_input input = last.peers->for_host;
    input.answers = answers();
    read_host(is_reading_due(last), input.answers);
    ++steps_;
    input.may_ask = neighbours_.may_ask();
    input.relay = sense_relay();
    questions_.begin_step();
    static_cast<host_states&>(own_) = host_.step(input, questions_);
    if (own_.tables && config_.paths.has_host_list() && !config_.peers.ring.empty()) {
        own_.signs =
            roll_call_.step(*own_.tables, last.peers->addresses, input.answers, questions_);
    }
    for (const question& each : questions_.take()) {
        ask(each);
    }
    own_.hosts_asked_by_arp = questions_.hosts_asked_by_arp();
    measure_traffic(own_.networks);
    own_.taken_at = std::chrono::steady_clock::now();
    auto fresh = std::make_shared<const own_states>(own_);
    const std::lock_guard lock(mutex_);
    latest_.own.swap(fresh);
}

bool sensor::has_news() {
    bool has_any = false;
    char ignored = 0;
    while (recv(events_.get(), &ignored, 1, 0) >= 0 || errno == ENOBUFS) {
        has_any = true;
    }
    return has_any;
}

bool sensor::is_reading_due(const snapshot& last) {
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
    const unsigned period = relay_.relayed.empty() ? steps_per_reading : steps_per_relayed_reading;
    return has_news() || has_other_links || has_new_doubt || looks_for_hosts ||
           steps_ % period == 0;
}

net::link_addresses sensor::own_links(const peer_states& peers) const {
    unsigned rings = 0;
    for (const ring_config& ring : config_.rings) {
        rings |= 1U << ring.link;
    }
    net::link_addresses links = peers.corosync.links.local_addresses(rings);
    for (const peer_path& path : config_.peers.paths) {
        if (path.link) {
            links.try_emplace(*path.link, path.source);
        }
    }
    return links;
}

void sensor::read_host(bool is_due, std::span<const answer> answers) {
    reader_.step(is_due, interfaces_of_rings(config_));
    reader_.look_up_senders(answers);
    if (is_due || own_.tables != reader_.tables()) {
        take_tables();
        find_ways();
    } else if ((!config_.routes.empty() || config_.paths.qnetd) && steps_ % steps_per_way == 0) {
        find_ways();
    }
    if (is_due && config_.peers.relays) {
        forwarding_.read();
    }
    if (is_due && !relay_.relayed.empty()) {
        with_bound_servers_ = net::interfaces_with_bound_servers();
    }
}

void sensor::take_tables() {
    own_.of_nodes = {config_.cluster_addresses.begin(), config_.cluster_addresses.end()};
    for (const peer_path& path : config_.peers.paths) {
        own_.of_nodes.insert({path.source, path.address});
    }
    auto fixed = own_.of_nodes;
    for (const route_config& route : config_.routes) {
        if (const route_user* const user = route.user(config_.node_id)) {
            fixed.insert(user->source);
        }
    }
    const auto former = std::exchange(own_.tables, reader_.tables());
    // An old reading may show an address that has moved since.
    own_.senders.take(own_.tables ? own_.tables->addresses : std::vector<net::interface_address>(),
                      fixed);
    if (own_.tables && own_.tables != former) {
        host_.take(own_.tables, links_, own_.of_nodes);
    }
}

void sensor::find_ways() {
    std::optional<way_out> qnetd;
    if (const auto& address = config_.paths.qnetd) {
        net::way_to way;
        const bool is_found = kernel_.find_way(*address, way) == 0;
        qnetd = {is_found ? way.interface_index : 0, *address, way.gateway.value_or(*address)};
    }
    std::vector<route_target> routes;
    for (const route_config& route : config_.routes) {
        const route_user* const user = route.user(config_.node_id);
        routes.push_back(user == nullptr ? route_target()
                                         : route_target{way_by_gateway(route), user->source,
                                                        route.probe_interval});
    }
    host_.aim(qnetd, routes);
}

way_out sensor::way_by_gateway(const route_config& route) {
    way_out found{0, route.probe, route.gateway};
    if (!own_.tables) {
        return found;
    }
    const auto& links = own_.tables->links;
    if (!route.gateway_interface.empty()) {
        const auto link = std::ranges::find(links, route.gateway_interface, &net::link_info::name);
        found.interface_index = link == links.end() ? 0 : link->index;
    } else if (net::way_to way; kernel_.find_way(route.gateway, way) == 0 && way.on_link &&
                                !interfaces_of_rings(config_).contains(
                                    own_.tables->link(way.interface_index).name)) {
        // By any other way, the interface to the gateway's own network is down at the moment.
        found.interface_index = way.interface_index;
    }
    return found;
}

std::vector<answer> sensor::answers() {
    std::vector<answer> all;
    for (const auto& [index, who] : neighbours_.answers()) {
        all.push_back({question_kind::arp, index, who.address, 0, who.mac});
    }
    for (const net::ping_socket* const socket : {&pings_, &pings6_}) {
        for (const auto& each : socket->replies()) {
            all.push_back({question_kind::ping, each.interface_index, each.other, each.token});
        }
    }
    return all;
}

relay_input sensor::sense_relay() {
    relay_input found{config_.peers.relays, relay_.relayed};
    for (auto& [index, at_best] : found.relayed) {
        if (forwarding_.is_forwarding() || (own_.tables && has_routed_address(*own_.tables))) {
            at_best = relay_state::forwards;
        } else if (with_bound_servers_.contains(index)) {
            at_best = relay_state::bound_server;
        } else if (own_.tables && own_.tables->with_more_routes.contains(index)) {
            at_best = relay_state::policy_routing;  // the relay would not know each next hop
        }
    }
    if (relay_.relayed.empty()) {
        relay_pings_.clear();
    }
    for (const auto& [family, socket] : relay_pings_) {
        for (const auto& each : socket.replies()) {
            found.answers.push_back(
                {question_kind::relayed_ping, each.interface_index, each.other, each.token});
        }
    }
    return found;
}

// The probe is forced into the ring. A service's packets get there only by a route to the NIC.
void sensor::ask_through_relay(const question& one) {
    const net::ip_family family = one.address.family;
    net::way_to way;
    if (one.sender && kernel_.find_way(one.address, way, one.sender) == 0 &&
        (way.interface_index == one.interface_index || one.address.is_link_local())) {
        relay_pings_.try_emplace(family, family)
            .first->second.send_to_relay({relay_.ring_interface, one.address, one.token},
                                         *one.sender, relay_.link);
    }
}

void sensor::ask(const question& one) {
    const int index = one.interface_index;
    const auto network =
        std::ranges::find(own_.networks, index, [](const auto& each) { return each.link.index; });
    if (index == 0) {
        return;
    }
    if (one.kind == question_kind::relayed_ping) {
        ask_through_relay(one);
    } else if (one.kind == question_kind::ping) {
        // A router keeps its translation, also a wrong one, while pings with one identifier go on.
        constexpr std::uint32_t pings_per_identifier = 8;
        const std::uint32_t identifier = one.is_routed ? one.token / pings_per_identifier : 0;
        (one.address.family == net::ip_family::v4 ? pings_ : pings6_)
            .send({index, one.address, one.token},
                  one.is_routed ? one.sender : own_.senders.toward(index, one.address),
                  static_cast<std::uint16_t>(identifier));
    } else if (const auto sender = own_.senders.asking_for(index, one.address);
               sender && network != own_.networks.end() && network->link.mac) {
        neighbours_.ask(index, {*sender, network->link.mac.value_or(net::mac_address())},
                        one.address);
    }
}

void sensor::measure_traffic(std::vector<network_facts>& networks) {
    constexpr std::uint32_t at_one_megabit = 12000;
    auto former = std::exchange(traffic_, {});
    for (network_facts& each : networks) {
        net::link_info now;
        if (!has_detours() || !each.is_in_doubt || (each.fixed.empty() && each.silent_for == 0) ||
            kernel_.find_link(each.link.name, now) != 0) {
            continue;
        }
        traffic& seen = traffic_[each.link.index] = former[each.link.index];
        seen.busy <<= 1;
        seen.busy[0] =
            now.moved_bytes - std::exchange(seen.moved_bytes, now.moved_bytes) >= at_one_megabit;
        each.is_busy = seen.busy.count() + 1 >= seen.busy.size();
    }
}

}  // namespace diskhb::ringd
