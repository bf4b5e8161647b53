// SPDX-License-Identifier: BSD-3-Clause
// What a node tells all others about each of its networks, at the end of its view of the paths
// (doc/design/format.md, "Notes"). On-disk format: do not change the values of the enums. Pure
// functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "plugin/net/client_sign.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::notes {

// What the witnesses of a network show. A later value is better for clients.
enum class network_state : std::uint8_t {
    no_carrier = 0,
    silent = 1,
    filtered = 2,         // ARP is answered, but no longer pings
    unknown = 3,          // nobody can be asked, or an answer is overdue
    without_gateway = 4,  // only other hosts answer
    answers = 5,
};
constexpr bool is_lost(network_state state) noexcept { return state < network_state::unknown; }

enum class witness_proof : std::uint8_t {
    none = 0,
    arp = 1,  // or neighbour discovery
    ping = 2,
    inside = 3,  // it is the teller, its guest or its virtual IP, and so no witness
};

struct told_witness {
    net::ip_address address;
    witness_proof proof = witness_proof::none;  // what it answers now
    bool is_gateway = false;
    bool operator==(const told_witness&) const = default;
};

// By which the nodes recognize a network as the same.
struct network_key {
    static constexpr std::uint32_t links_most = 8;

    std::uint32_t id = 0;    // 1 + Corosync's link, or a hash of the subnet; 0 without either
    std::uint16_t name = 0;  // a hash of the interface's name
    bool has_default_route = false;

    bool is_of_cluster() const noexcept { return id != 0 && id <= links_most; }
    bool operator==(const network_key&) const = default;
};

// How a node fares on one network during a split.
enum class standing : std::uint8_t {
    unknown = 0,
    hears = 1,  // the nodes of the other partitions
    relayed = 2,
    no_carrier = 3,
    silent = 4,  // it hears nobody, and has lost a gateway that used to answer
    lossy = 5,   // to all other nodes
};
constexpr bool is_served(standing one) noexcept {
    return one == standing::hears || one == standing::relayed;
}

struct network_view {
    network_key key;
    net::client_sign clients = net::client_sign::none;  // as the teller has seen it
    network_state state = network_state::unknown;
    std::uint8_t answered_percent = 100;
    std::vector<told_witness> witnesses{};
    // These need network_report::split.
    standing stands = standing::unknown;
    bool has_storage = false;
    std::optional<net::ip_address> own_address{};  // at which the others can ping the teller
    bool loses_addresses = false;                  // with its carrier
    bool operator==(const network_view&) const = default;
};

// How far a node has closed its ring to other partitions.
enum class ring_gate : std::uint8_t {
    open = 0,
    arriving = 1,   // it is no member, and has had no reason to open the ring yet
    suspended = 2,  // a proof would open it again
    closed = 3,
};

// What a node adds to the judgement of a split.
struct split_report {
    ring_gate gate = ring_gate::open;
    bool has_uncarried_subnet = false;     // it is lost, and `peers` does not replace it
    std::uint32_t call_sign = 0;           // in the teller's frames
    standing of_rest = standing::unknown;  // on all networks for which the note has no room
    bool operator==(const split_report&) const = default;
};

struct network_report {
    // Further networks are judged by their carrier alone.
    static constexpr std::size_t asked_most = 6;

    std::vector<network_view> networks;  // the most important first
    network_state qnetd = network_state::unknown;
    std::optional<split_report> split{};  // the choice of paths adds it
    bool operator==(const network_report&) const = default;
};

// The index in `known` of the network that another node has as `key`, beside `theirs`.
std::optional<std::size_t> find_counterpart(std::span<const network_key> known,
                                            const network_key& key, const network_report& theirs);

// What does not fit is left out, from the end. Returns the number of bytes.
std::size_t encode(network_report report, std::span<std::byte> room);
std::optional<network_report> parse_network_report(std::span<const std::byte> bytes);

}  // namespace diskhb::notes
