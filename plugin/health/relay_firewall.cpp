// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/relay_firewall.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <net/if.h>

#include "base/printable.hpp"

namespace diskhb::cli {

std::string relay_firewall_warning(const control::route_status& route,
                                   const daemon::firewall& firewall) {
    if (!route.carried_for || route.prefixes.empty()) {
        return {};
    }
    const auto interface = route.ring.substr(0, IFNAMSIZ - 2) + "r";  // see diskhbd(8)
    const bool is_ipv6 = route.prefixes.front().find(':') != std::string::npos;
    const daemon::firewall_packet relayed{daemon::packet_direction::forwarded, interface,
                                          is_ipv6 ? net::ip_family::v6 : net::ip_family::v4};
    std::vector<std::string> chains;
    for (const auto& table : firewall.tables) {
        if (const auto outcome = table.follow(relayed); outcome.is_by_policy) {
            chains.push_back(fmt::format("{} {}", table.name, outcome.chain));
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
                    "drop, and no rule for {1}; accept packets from and to {1} there",
                    fmt::join(chains, ", "), interface));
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
