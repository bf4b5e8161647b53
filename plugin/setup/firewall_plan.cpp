// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/firewall_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/config/ring_config.hpp"
#include "plugin/health/relay_firewall.hpp"
#include "plugin/host/peer_obstacles.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::cli {
namespace {

// The network of Corosync's first link. Its interface is empty if this host lacks the address.
daemon::peer_network first_network(const plan_facts& input) {
    daemon::peer_network network;
    const auto own = input.node.value_or(corosync::conf_node()).node_id;
    for (const auto& node : input.conf.nodes) {
        const auto* const given =
            std::ranges::find_if_not(node.ring_address.data(), &node.ring_address.back(),
                                     [](const auto& each) { return each.empty(); });
        (node.node_id == own ? network.local : network.remote) =
            net::resolve(*given, input.conf.totem.ip_version).value_or(net::ip_address());
    }
    const auto found =
        std::ranges::find(input.host.addresses, network.local, &net::interface_address::address);
    network.interface = found == input.host.addresses.end() ? "" : found->interface;
    return network;
}

// `packets`: one for each interface; that of a route interface has no port.
word_list opening_commands(const daemon::firewall_table& table, const std::string& network,
                           std::vector<daemon::firewall_packet> packets) {
    word_list commands;
    if (table.is_of_ufw()) {
        for (auto& packet : packets) {
            commands.push_back(table.accept_command("", packet));
            packet.direction = daemon::packet_direction::outgoing;
            if (table.follow(packet).is_dropped()) {
                commands.push_back(table.accept_command("", packet));
            }
        }
        return commands;
    }
    const auto zone = fmt::format(
        "firewall-cmd --permanent --zone=$(firewall-cmd --get-zone-of-interface={} || "
        "firewall-cmd --get-default-zone)",
        daemon::command_line({network}));
    std::string interfaces;
    std::string ports;
    for (auto& packet : packets) {
        interfaces += " " + daemon::command_line({"--change-interface=" + packet.interface});
        packet.interface = network;
        if (packet.port != 0 && table.follow(packet).is_dropped()) {
            ports += fmt::format(" --add-port={}/udp", packet.port);
        }
    }
    commands = {zone + interfaces, zone + ports, "firewall-cmd --reload"};
    std::erase(commands, zone);
    return commands;
}

}  // namespace

void describe_firewall(plan_round& round) {
    const auto& input = round.input;
    if (input.host.firewall.tables.empty()) {
        return;
    }
    const auto network = first_network(input);
    const auto own = input.node.value_or(corosync::conf_node()).node_id;
    word_list commands;
    for (const auto& table : input.host.firewall.tables) {
        word_list closed;
        std::vector<daemon::firewall_packet> packets;
        for (const auto& ring : round.config.rings) {
            const auto packet = packets.emplace_back(packet_on(ring, round.conf, own));
            std::ranges::transform(obstacles_for("Corosync", packet, {{table}, {}}),
                                   std::back_inserter(closed), &finding::line);
            if (ring.has_peers && !network.interface.empty()) {
                const auto routed = ringd::route_interface_of(ring.interface);
                packets.push_back({daemon::packet_direction::incoming, routed, network.local.family,
                                   network.local, network.remote, "tcp", 0});
                std::ranges::move(daemon::firewall_obstacles({table}, network, routed),
                                  std::back_inserter(closed));
            }
        }
        if (!table.is_of_ufw() && (!table.is_of_firewalld() || network.interface.empty())) {
            std::ranges::move(closed, std::back_inserter(round.plan.notes));
        } else if (!closed.empty()) {
            std::ranges::copy_if(
                opening_commands(table, network.interface, packets), std::back_inserter(commands),
                [&](const auto& each) { return std::ranges::count(commands, each) == 0; });
        }
    }
    if (!commands.empty()) {
        round.plan.firewall_command = fmt::to_string(fmt::join(commands, " && "));
    }
}

}  // namespace diskhb::cli
