// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/peer_obstacles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/net/floating.hpp"

namespace diskhb::daemon {

namespace {

using words = std::vector<std::string>;

// Bounds the time for the large tables of container hosts.
constexpr std::size_t tried_ports_max = 256;
// ssh, diskhbd's probes, DRBD, DLM, and replies
constexpr std::array<std::uint16_t, 5> ports_always_tried{22, 5404, 7789, 21064, ephemeral_port};

std::string remedy_for(const firewall_table& table, const std::string& chain,
                       const std::string& network, const firewall_packet& on_ring) {
    if (table.is_of_firewalld()) {
        return "run: " + firewalld_command(network, {"--change-interface=" + on_ring.interface});
    }
    if (table.is_of_ufw()) {
        const auto command = ufw_copy_command(network, on_ring.interface);
        return !command.empty() && !table.with_ufw_copies(network, on_ring.interface)
                                        .follow(on_ring)
                                        .is_dropped()
                   ? "run: " + command
                   : fmt::format(
                         "insert a rule for {} before the one that drops them; see ufw "
                         "status numbered, and /etc/ufw/before.rules",
                         on_ring.interface);
    }
    return fmt::format("accept all traffic on {} and save the rules: {}", on_ring.interface,
                       table.accept_command(chain, on_ring));
}

// Empty if the table treats the packet on the ring at least as well as on its network.
std::string obstacle_for(const firewall_table& table, firewall_packet packet,
                         const std::string& ring) {
    const auto on_network = table.follow(packet);
    if (on_network.is_dropped()) {
        return {};
    }
    const auto network = std::exchange(packet.interface, ring);
    const auto on_ring = table.follow(packet);
    if (on_ring.is_dropped()) {
        return fmt::format(
            "the firewall table {} passes {} packets on {} that it probably drops on {}, for "
            "example to port {}/{}; give both interfaces the same rules, or {}",
            table.name, packet.is_outgoing() ? "outgoing" : "incoming", network, ring, packet.port,
            packet.protocol, remedy_for(table, on_ring.chain, network, packet));
    }
    packet.has_reverse_path = false;
    if (const auto strict = table.follow(packet); strict.is_dropped()) {
        return fmt::format(
            "the firewall table {} checks the reverse path, which drops the traffic on the ring; "
            "{}",
            table.name,
            table.is_of_firewalld() ? "set IPv6_rpfilter=no in firewalld.conf"
                                    : remedy_for(table, strict.chain, network, packet));
    }
    if (on_network.changes_tracking && !on_ring.changes_tracking) {
        return fmt::format(
            "the firewall table {} changes connection tracking for {} but not for {}, so running "
            "connections may be dropped on the ring; give both interfaces the same rules",
            table.name, network, ring);
    }
    return {};
}

std::vector<std::uint16_t> ports_to_try(const firewall_table& table) {
    std::vector<std::uint16_t> ports(ports_always_tried.begin(), ports_always_tried.end());
    std::ranges::copy(table.ports(), std::back_inserter(ports));
    ports.resize(std::min(ports.size(), tried_ports_max));
    return ports;
}

std::string first_obstacle(const firewall_table& table, firewall_packet packet,
                           const std::string& ring) {
    for (const auto port : ports_to_try(table)) {
        for (const char* const protocol : {"tcp", "udp"}) {
            for (const bool is_established : {false, true}) {
                std::tie(packet.port, packet.protocol, packet.is_established) =
                    std::tie(port, protocol, is_established);
                if (auto text = obstacle_for(table, packet, ring); !text.empty()) {
                    return text;
                }
            }
        }
    }
    return {};
}

bool tells_apart(const firewall_condition& condition, const std::string& one,
                 const std::string& other) {
    const bool is_input = condition.field == packet_field::input_interface;
    const auto direction = is_input ? packet_direction::incoming : packet_direction::outgoing;
    const firewall_rule test{{condition}, rule_action::none, ""};
    return (is_input || condition.field == packet_field::output_interface) &&
           test.matches({direction, one}) != test.matches({direction, other});
}

bool tells_apart(const firewall_table& table, const std::string& one, const std::string& other) {
    return std::ranges::any_of(table.chains, [&](const auto& chain) {
        return std::ranges::any_of(chain.second.rules, [&](const firewall_rule& rule) {
            return std::ranges::any_of(rule.conditions, [&](const firewall_condition& each) {
                return tells_apart(each, one, other);
            });
        });
    });
}

// The same table if each condition that cannot be judged works against the packet. `network`:
// only in the rules that are for this interface, and not for `ring`.
firewall_table at_worst(firewall_table table, const std::string& network = "",
                        const std::string& ring = "") {
    const auto is_unknown = [](const firewall_condition& each) {
        return each.field == packet_field::unknown || each.field == packet_field::source_port;
    };
    const auto is_for_network = [&](const auto& each) { return tells_apart(each, network, ring); };
    for (auto& [name, chain] : table.chains) {
        for (firewall_rule& rule : chain.rules) {
            if (rule.action != rule_action::accept && rule.action != rule_action::leave &&
                (network.empty() || std::ranges::any_of(rule.conditions, is_for_network))) {
                std::erase_if(rule.conditions, is_unknown);
            }
        }
    }
    return table;
}

// Each port of a rule is tried with the one before it, which a negated rule treats differently.
std::vector<firewall_packet> packets_to_try(const firewall_table& table, const peer_network& way) {
    std::set<std::uint16_t> ports(ports_always_tried.begin(), ports_always_tried.end());
    for (const std::uint16_t port : table.ports()) {
        ports.insert({port, std::max<std::uint16_t>(port - 1, 1)});
    }
    const char* const icmp = way.local.family == net::ip_family::v4 ? "icmp" : "icmpv6";
    std::vector<firewall_packet> packets;
    for (const auto direction : {packet_direction::incoming, packet_direction::outgoing}) {
        firewall_packet packet{direction, way.interface, way.local.family, way.local, way.remote};
        for (const std::uint16_t port : ports) {
            for (const char* const protocol : {"tcp", "udp"}) {
                std::tie(packet.protocol, packet.port) = std::tie(protocol, port);
                packets.push_back(packet);
            }
        }
        packet.protocol = icmp;
        packet.port = 0;
        packets.push_back(packet);
    }
    return packets;
}

std::string first_opening(const firewall_table& table, const peer_network& network,
                          const std::string& ring) {
    for (firewall_packet packet : packets_to_try(table, network)) {
        if (!table.follow(packet).is_dropped()) {
            continue;
        }
        packet.interface = ring;
        if (!table.follow(packet).is_dropped()) {
            return fmt::format(
                "the firewall table {} may drop {} packets on {} that it passes on {}, for example "
                "{}",
                table.name, packet.is_outgoing() ? "outgoing" : "incoming", network.interface, ring,
                packet.port == 0 ? packet.protocol
                                 : fmt::format("to port {}/{}", packet.port, packet.protocol));
        }
    }
    return {};
}

// The higher of the two values applies; 1 is strict (ip-sysctl.rst).
bool has_strict_rp_filter(const std::string& interface) {
    const auto value = [](const std::string& name) {
        return content_of(fmt::format("/proc/sys/net/ipv4/conf/{}/rp_filter", name));
    };
    return std::max(value("all"), value(interface)).starts_with('1');
}

// The source that an unbound socket gets through all routing rules, if it is not `own`.
std::optional<net::ip_address> other_source(net::netlink& kernel, const net::ip_address& own,
                                            const net::ip_address& remote) {
    net::way_to way;
    const int error = kernel.find_way(remote, way, net::ip_address{remote.family});
    return error == 0 && way.source != own ? way.source : std::nullopt;
}

// Of "192.0.2.1", "192.0.2.1:1024-2047" or "[2001:db8::1]:1024".
std::optional<net::ip_address> address_in(const std::string& target) {
    const auto whole = net::parse_ip_address(target);
    return whole ? whole
                 : net::parse_ip_address(target.starts_with('[')
                                             ? target.substr(1, target.find(']') - 1)
                                             : target.substr(0, target.find(':')));
}

// Why the ring would not carry what an unbound socket sends to `remote`; empty if it would.
std::string wrong_source(const peer_network& ordinary, const std::vector<net::ip_address>& carried,
                         const std::set<std::string>& translated) {
    const auto remote = net::to_string(ordinary.remote);
    for (const auto& target : translated) {
        if (!std::ranges::contains(carried, address_in(target).value_or(net::ip_address()))) {
            return fmt::format(
                "source NAT gives connections to {0} the source address {1}, which the ring does "
                "not "
                "carry, so they hang without the network; exempt {0} from that rule",
                remote, target);
        }
    }
    return std::ranges::contains(carried, ordinary.local)
               ? ""
               : fmt::format(
                     "connections to {0} get the source address {1}, which the ring does not "
                     "carry, "
                     "since it is not among the first {2} addresses of {3}; see ip route get {0}, "
                     "and "
                     "give that route the source {4}, or bind the services to it",
                     remote, net::to_string(ordinary.local), net::floating_most, ordinary.interface,
                     net::to_string(carried.front()));
}

}  // namespace

std::set<std::string> translated_sources(const std::vector<firewall_table>& tables,
                                         const peer_network& network,
                                         const std::string& ring_interface) {
    std::set<std::string> found;
    for (const auto& table : tables) {
        for (const auto port : ports_to_try(table)) {
            for (const auto& interface : {network.interface, ring_interface}) {
                for (const char* const protocol : {"tcp", "udp"}) {
                    found.insert(
                        table
                            .follow({packet_direction::outgoing, interface, network.local.family,
                                     network.local, network.remote, protocol, port})
                            .new_source);
                }
            }
        }
    }
    found.erase("");
    return found;
}

words firewall_obstacles(const std::vector<firewall_table>& tables, const peer_network& network,
                         const std::string& ring_interface) {
    words found;
    for (const auto& table : tables) {
        for (const auto direction : {packet_direction::incoming, packet_direction::outgoing}) {
            found.push_back(first_obstacle(
                table,
                {direction, network.interface, network.local.family, network.local, network.remote},
                ring_interface));
        }
    }
    std::erase(found, "");
    return found;
}

std::string firewall_block(const std::vector<firewall_table>& tables, const peer_network& network,
                           const std::string& ring_interface) {
    for (const firewall_table& table : tables) {
        for (const auto direction : {packet_direction::incoming, packet_direction::outgoing}) {
            if (std::ranges::all_of(ports_to_try(table), [&](std::uint16_t port) {
                    return table
                        .follow({direction, ring_interface, network.local.family, network.local,
                                 network.remote, "tcp", port, true})
                        .is_dropped();
                })) {
                return fmt::format("the firewall table {} drops all TCP with {} on {}", table.name,
                                   net::to_string(network.remote), ring_interface);
            }
        }
    }
    return {};
}

std::string firewall_opening(const std::vector<firewall_table>& tables, const peer_network& network,
                             const std::string& ring_interface) {
    for (const firewall_table& table : tables) {
        if (!tells_apart(table, network.interface, ring_interface)) {
            continue;
        }
        for (const firewall_table& reading :
             {table, at_worst(table, network.interface, ring_interface), at_worst(table)}) {
            if (auto text = first_opening(reading, network, ring_interface); !text.empty()) {
                return text;
            }
        }
    }
    return {};
}

std::vector<finding> ufw_openings(const std::vector<firewall_table>& tables,
                                  const peer_network& network, const std::string& ring_interface) {
    std::vector<finding> found;
    for (const auto& table : tables) {
        const auto text = table.is_of_ufw() ? first_opening(table, network, ring_interface) : "";
        if (!text.empty()) {
            found.push_back({finding::severity::note, "peers: " + printable(text),
                             fmt::format("if ufw status has a rule that allows all on {}, delete "
                                         "it; diskhb setup then prints a narrower command",
                                         ring_interface),
                             "firewall"});
        }
    }
    return found;
}

finding peer_advice(const std::string& text) {
    return {finding::severity::advice, "peers: " + printable(text), "", "firewall"};
}

std::vector<finding> peer_obstacles(const address_pairs& sources, const std::string& ring_interface,
                                    const firewall& of_host) {
    if (sources.empty()) {
        return {};
    }
    words found;
    std::set<std::string> lines;         // several addresses may give the same one
    std::set<net::ip_address> followed;  // through the firewall
    std::set<std::string> closed;
    std::set<std::string> strict;
    std::vector<finding> all;
    net::netlink kernel;
    if (kernel.has_foreign_peer_rules()) {
        found.push_back(
            fmt::format("another program has routing rules with a priority from 1 to {0}: they can "
                        "keep traffic off the ring, or the rules of diskhbd can bypass them; see "
                        "ip rule and ip -6 rule, and give them a priority number greater than {0}",
                        net::peer_priority_last));
    }
    auto present = kernel.addresses();
    std::erase_if(present, [&](const auto& each) { return each.interface == ring_interface; });
    for (const auto& [source, remote] : sources) {
        const auto own = std::ranges::find(present, source, &net::interface_address::address);
        if (own == present.end()) {
            lines.insert(
                fmt::format("{} is not an address of this host; check its interface and the cable",
                            net::to_string(source)));
            continue;
        }
        const auto ordinary = other_source(kernel, source, remote);
        std::vector carried{source};
        std::ranges::copy(net::floating_beside(source, own->interface_index, present),
                          std::back_inserter(carried));
        std::ranges::transform(sources, std::back_inserter(carried),
                               &address_pairs::value_type::first);
        const peer_network way{own->interface, ordinary.value_or(source), remote};
        if (const auto why =
                wrong_source(way, carried, translated_sources(of_host.tables, way, ring_interface));
            !why.empty()) {
            all.push_back(peer_advice(why).leaving(protection::degraded));
        }
        const bool is_first = !followed.contains(source);
        for (const auto& local : {source, ordinary.value_or(source)}) {
            if (followed.insert(local).second) {
                std::ranges::move(
                    firewall_obstacles(of_host.tables, {own->interface, local, remote},
                                       ring_interface),
                    std::inserter(closed, closed.end()));
            }
        }
        if (is_first) {
            std::ranges::move(ufw_openings(of_host.tables, way, ring_interface),
                              std::back_inserter(all));
        }
        if (source.family == net::ip_family::v4 && has_strict_rp_filter(own->interface)) {
            strict.insert(own->interface);
        }
    }
    for (const auto& interface : strict) {
        found.push_back(fmt::format(
            "{0} has a strict rp_filter, which drops packets while one node has returned to the "
            "network and the other has not; add this line to a file in /etc/sysctl.d, and run "
            "sysctl -p on that file: net/ipv4/conf/{0}/rp_filter = 2",
            interface));
    }
    for (const auto& problem : of_host.problems) {
        found.push_back(fmt::format("cannot check whether the firewall accepts traffic on {}: {}",
                                    ring_interface, problem));
    }
    std::ranges::copy(lines, std::back_inserter(found));
    std::ranges::transform(found, std::back_inserter(all), peer_advice);
    for (const auto& line : closed) {
        all.push_back(peer_advice(line).leaving(protection::degraded));
    }
    return all;
}

}  // namespace diskhb::daemon
