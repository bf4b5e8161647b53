// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/firewall_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/firewall/findings/firewall_check.hpp"
#include "plugin/firewall/peer_obstacles.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/net/interface_name.hpp"

namespace diskhb::setup {
namespace {

// The network of Corosync's first link. Its interface is empty if this host lacks the address.
daemon::peer_network first_network(const plan::plan_facts& input) {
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

struct needed_traffic {
    daemon::peer_network network;
    std::vector<daemon::firewall_packet> of_rings{};
    std::vector<cli::needed_port> between_nodes{};
    std::string route_interface{};                 // empty without `peers`
    std::vector<daemon::peer_network> of_peers{};  // one for each NIC
};

needed_traffic traffic_of(const plan_round& round, const ringd::daemon_config& planned) {
    needed_traffic traffic{first_network(round.input)};
    for (const auto& ring : round.config.rings) {
        traffic.of_rings.push_back(cli::packet_on(ring, round.conf, planned.node_id));
    }
    if (!planned.peers.ring.empty()) {
        traffic.route_interface = ringd::route_interface_of(planned.peers.ring);
    }
    traffic.between_nodes = cli::ports_between_nodes(planned, round.input.host.addresses);
    for (const auto& [user, packet, route_interface] : traffic.between_nodes) {
        if (!route_interface.empty() && !std::ranges::contains(traffic.of_peers, packet.interface,
                                                               &daemon::peer_network::interface)) {
            traffic.of_peers.push_back({packet.interface, packet.local, packet.remote});
        }
    }
    return traffic;
}

void add_once(plan::word_list& list, const std::string& text) {
    if (!std::ranges::contains(list, text)) {
        list.push_back(text);
    }
}

// As diskhb check says it.
plan::word_list what_is_closed(const daemon::firewall_table& table, const needed_traffic& traffic) {
    const daemon::firewall alone{{table}, {}};
    plan::word_list closed;
    for (const auto& packet : traffic.of_rings) {
        std::ranges::transform(cli::obstacles_for("Corosync", packet, alone),
                               std::back_inserter(closed), &finding::line);
    }
    std::ranges::transform(cli::closed_ports(traffic.between_nodes, alone),
                           std::back_inserter(closed), &finding::line);
    for (const auto& network : traffic.of_peers) {
        std::ranges::move(daemon::firewall_obstacles({table}, network, traffic.route_interface),
                          std::back_inserter(closed));
    }
    return closed;
}

// Opens only our ports, and on the route interface what is open on the NICs.
void open_in_ufw(const daemon::firewall_table& table, const needed_traffic& traffic,
                 plan::word_list& commands, plan::word_list& notes) {
    const auto open = [&](daemon::firewall_packet packet) {
        for (const auto direction :
             {daemon::packet_direction::incoming, daemon::packet_direction::outgoing}) {
            packet.direction = direction;
            if (table.follow(packet).is_dropped()) {
                add_once(commands, table.accept_command("", packet, packet.protocol));
            }
        }
    };
    std::ranges::for_each(traffic.of_rings, open);
    for (auto [user, packet, route_interface] : traffic.between_nodes) {
        open(packet);
        if (!route_interface.empty()) {
            packet.interface = route_interface;
            open(packet);
        }
    }
    const auto& routed = traffic.route_interface;
    for (const auto& network : traffic.of_peers) {
        if (!daemon::firewall_obstacles({table}, network, routed).empty()) {
            add_once(commands, daemon::ufw_copy_command(network.interface, routed));
            std::ranges::move(
                daemon::firewall_obstacles({table.with_ufw_copies(network.interface, routed)},
                                           network, routed),
                std::back_inserter(notes));
        }
    }
}

// Our interfaces join the zone of the first network, so its ports count for them too.
void open_in_firewalld(const daemon::firewall_table& table, const needed_traffic& traffic,
                       plan::word_list& commands) {
    plan::word_list joining;
    std::map<std::string, plan::word_list> ports;  // by NIC
    const auto open = [&](const daemon::firewall_packet& packet) {
        if (table.follow(packet).is_dropped()) {
            add_once(ports[packet.interface],
                     fmt::format("--add-port={}/{}", packet.port, packet.protocol));
        }
    };
    for (auto packet : traffic.of_rings) {
        joining.push_back("--change-interface=" +
                          std::exchange(packet.interface, traffic.network.interface));
        open(packet);
    }
    if (!traffic.route_interface.empty()) {
        joining.push_back("--change-interface=" + traffic.route_interface);
    }
    for (const auto& each : traffic.between_nodes) {
        open(each.packet);
    }
    add_once(commands, daemon::firewalld_command(traffic.network.interface, joining));
    for (const auto& [interface, options] : ports) {
        add_once(commands, daemon::firewalld_command(interface, options));
    }
}

bool has_plain_names(const needed_traffic& traffic) {
    return std::ranges::all_of(traffic.of_rings, net::is_plain_name,
                               &daemon::firewall_packet::interface) &&
           std::ranges::all_of(traffic.between_nodes, [](const cli::needed_port& each) {
               return net::is_plain_name(each.packet.interface);
           });
}

}  // namespace

void describe_firewall(plan_round& round, const ringd::daemon_config& planned) {
    const auto& tables = round.input.host.firewall.tables;
    if (tables.empty()) {
        return;
    }
    const auto traffic = traffic_of(round, planned);
    plan::word_list commands;
    for (const auto& table : tables) {
        auto closed = what_is_closed(table, traffic);
        if (closed.empty()) {
            continue;
        }
        if (table.is_of_ufw() && has_plain_names(traffic)) {
            open_in_ufw(table, traffic, commands, round.plan.notes);
        } else if (table.is_of_firewalld() && !traffic.network.interface.empty()) {
            open_in_firewalld(table, traffic, commands);
        } else {
            std::ranges::move(closed, std::back_inserter(round.plan.notes));
        }
    }
    round.plan.firewall_command = fmt::to_string(fmt::join(commands, " && "));
}

}  // namespace diskhb::setup
