// SPDX-License-Identifier: BSD-3-Clause
// One rule of nft(8) or iptables(8), as these programs list it. It understands conditions on
// interfaces, addresses, protocols, destination ports, connection states and the reverse path.
// Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::daemon {

inline constexpr std::uint16_t ephemeral_port = 50000;  // the source port of a firewall_packet

enum class packet_direction { incoming, outgoing, forwarded };

// An address without a family, an empty protocol and port 0 are unknown.
struct firewall_packet {
    packet_direction direction = packet_direction::incoming;
    std::string interface;  // of a forwarded packet: where it arrives
    net::ip_family family = net::ip_family::v4;
    net::ip_address local{};  // the source of an outgoing packet, otherwise the destination
    net::ip_address remote{};
    std::string protocol{};  // "tcp", "udp", "sctp"
    std::uint16_t port = 0;  // of the destination
    bool is_established = false;
    bool has_reverse_path = true;  // the route to its source leads through `interface`

    bool is_outgoing() const { return direction == packet_direction::outgoing; }
};

enum class packet_field {
    unknown,
    input_interface,
    output_interface,
    family,
    source,
    destination,
    destination_type,
    protocol,
    port,
    source_port,
    link_type,
    state,
    reverse_path,
};

struct firewall_condition {
    packet_field field = packet_field::unknown;
    std::vector<std::string> values{};  // one of them must match
    bool is_negated = false;
};

enum class rule_action { none, accept, drop, leave, jump, go_to };

struct firewall_rule {
    std::vector<firewall_condition> conditions;
    rule_action action = rule_action::none;
    std::string target;  // of jump and go_to
    bool changes_tracking = false;
    std::string new_source{};  // of source NAT, as the rule has it

    // A condition that cannot be judged counts as met only in a rule that tests an interface and
    // accepts: such a rule may treat the network better than the ring.
    bool matches(const firewall_packet& packet) const;
};

// Without quotes and semicolons. A set in braces is one word.
std::vector<std::string> firewall_words(const std::string& line);
// One rule; for a verdict map, one for each element.
std::vector<firewall_rule> parse_firewall_rules(const std::vector<std::string>& words);

}  // namespace diskhb::daemon
