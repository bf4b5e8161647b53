// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/findings/firewall_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.hpp"
#include "plugin/command/findings.hpp"

namespace diskhb::cli {

std::string relay_firewall_warning(const control::route_status& route,
                                   const daemon::firewall& firewall) {
    if (!route.carried_for || route.prefixes.empty()) {
        return {};
    }
    const auto interface = ringd::route_interface_of(route.ring);
    const bool is_ipv6 = route.prefixes.front().contains(':');
    const daemon::firewall_packet relayed{daemon::packet_direction::forwarded, interface,
                                          is_ipv6 ? net::ip_family::v6 : net::ip_family::v4};
    std::vector<std::string> chains;
    std::vector<std::string> commands;
    for (const auto& table : firewall.tables) {
        if (const auto outcome = table.follow(relayed); outcome.is_by_policy) {
            chains.push_back(fmt::format("{} {}", table.name, outcome.chain));
            for (const auto& prefix :
                 table.is_of_ufw() ? route.prefixes : std::vector<std::string>()) {
                commands.push_back(
                    fmt::format("ufw route allow in on {} to {}", interface, prefix));
            }
        }
    }
    if (chains.empty()) {
        return firewall.problems.empty()
                   ? ""
                   : "cannot check whether the firewall forwards routed packets: " +
                         firewall.problems.front();
    }
    return printable(
        fmt::format("the firewall probably drops routed packets: the chain {0} has the policy "
                    "drop, and no rule for {1}; accept packets from and to {1} there{2}{3}",
                    fmt::join(chains, ", "), interface, commands.empty() ? "" : ": ",
                    fmt::join(commands, " && ")));
}

std::vector<finding> obstacles_for(const char* user, daemon::firewall_packet packet,
                                   const daemon::firewall& firewall) {
    std::vector<finding> found;
    for (const auto& table : firewall.tables) {
        for (const auto direction :
             {daemon::packet_direction::incoming, daemon::packet_direction::outgoing}) {
            packet.direction = direction;
            if (const auto outcome = table.follow(packet); outcome.is_dropped()) {
                const auto text = fmt::format(
                    "the firewall table {} probably drops {}'s {} packets on {}; {}", table.name,
                    user, packet.is_outgoing() ? "outgoing" : "incoming", packet.interface,
                    table.is_of_firewalld()
                        ? fmt::format("add the port {}/{} to the zone of {}", packet.port,
                                      packet.protocol, packet.interface)
                        : "accept them and save the rules: " +
                              table.accept_command(outcome.chain, packet, packet.protocol));
                found.push_back({finding::severity::advice, printable(text), "", "firewall"});
            }
        }
    }
    return found;
}

std::vector<needed_port> ports_between_nodes(const ringd::daemon_config& config,
                                             const std::vector<net::interface_address>& present) {
    const auto& peers = config.peers;
    const auto routed = peers.ring.empty() ? "" : ringd::route_interface_of(peers.ring);
    std::vector<needed_port> all;
    const auto add = [&](needed_port port, const net::ip_address& local,
                         const net::ip_address& remote) {
        const auto own = std::ranges::find(present, local, &net::interface_address::address);
        if (own != present.end()) {
            auto& packet = port.packet;
            std::tie(packet.interface, packet.family, packet.local, packet.remote) =
                std::tie(own->interface, local.family, local, remote);
            all.push_back(std::move(port));
        }
    };
    const auto port_of = [](const char* protocol, std::uint16_t number) {
        return daemon::firewall_packet{.interface = "", .protocol = protocol, .port = number};
    };
    for (const auto& path : peers.paths) {
        add({"diskhbd", port_of("udp", peers.port), routed}, path.source, path.address);
        if (!routed.empty() && !config.paths.has_host_list() && path.link == peers.paths[0].link) {
            add({"the drill", port_of("tcp", peers.port), routed}, path.source, path.address);
        }
    }
    const auto& network = config.network;
    const auto own = std::ranges::find(network, config.node_id, &ringd::network_address::node_id);
    for (const auto& other : network) {
        if (config.request_port != 0 && own != network.end() && &other != &*own) {
            add({"diskhbd", port_of("udp", config.request_port)}, own->address, other.address);
        }
    }
    return all;
}

std::vector<finding> closed_ports(const std::vector<needed_port>& needed,
                                  const daemon::firewall& firewall) {
    finding_list found;
    for (auto [user, packet, route_interface] : needed) {
        const auto on_network = obstacles_for(user, packet, firewall);
        found.add(on_network);
        if (!on_network.empty() && !route_interface.empty()) {
            packet.interface = route_interface;
            found.add(obstacles_for(user, packet, firewall));
        }
    }
    return found.take();
}

daemon::firewall_packet packet_on(const configured_ring& ring, const corosync::corosync_conf& conf,
                                  std::uint32_t own_id) {
    daemon::firewall_packet packet{
        .interface = ring.interface, .protocol = "udp", .port = conf.links[ring.link].port};
    for (const auto& node : conf.nodes) {
        if (const auto address = net::parse_ip_address(node.ring_address[ring.link])) {
            (node.node_id == own_id ? packet.local : packet.remote) = *address;
            packet.family = address->family;
        }
    }
    return packet;
}

}  // namespace diskhb::cli
