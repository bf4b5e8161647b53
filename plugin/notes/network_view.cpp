// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/notes/network_view.hpp"

#include <algorithm>
#include <array>

#include "base/bytes.hpp"

namespace diskhb::notes {
namespace {

constexpr std::uint8_t report_magic = 0x6e;  // "n"
constexpr std::size_t report_bytes = 5;
constexpr std::size_t network_bytes = 9;
constexpr unsigned clients_shift = 3;
constexpr unsigned default_route_flag = 32;
constexpr unsigned gateway_flag = 4;
constexpr unsigned ipv6_flag = 8;
constexpr unsigned gate_shift = 2;
constexpr unsigned uncarried_flag = 16;
constexpr std::size_t split_bytes = 6;
constexpr unsigned storage_flag = 8;
constexpr unsigned address_flag = 16;
constexpr unsigned ipv6_address_flag = 32;
constexpr unsigned loses_addresses_flag = 64;

std::size_t size_of(const network_report& report) {
    std::size_t bytes = report_bytes + (report.split ? split_bytes : 0);
    for (const network_view& network : report.networks) {
        bytes += network_bytes;
        if (report.split) {
            bytes += 1 + (network.own_address ? network.own_address->size_bytes() : 0);
        }
        for (const told_witness& each : network.witnesses) {
            bytes += 1 + each.address.size_bytes();
        }
    }
    return bytes;
}

// `has_rest`: a network that may have clients has been left out.
void shorten(network_report& report, bool& has_rest) {
    const auto last = std::find_if(report.networks.rbegin(), report.networks.rend(),
                                   [](const auto& each) { return !each.witnesses.empty(); });
    const network_view& least = report.networks.back();
    const bool only_names_subnet = !least.key.is_of_cluster() &&
                                   least.clients == net::client_sign::none && !least.has_storage &&
                                   least.state == network_state::unknown;
    if (last == report.networks.rend() || report.networks.size() > network_report::asked_most ||
        only_names_subnet) {
        if (report.split && !only_names_subnet) {
            standing& rest = report.split->of_rest;
            rest = !has_rest || rest == least.stands ? least.stands : standing::unknown;
            has_rest = true;
        }
        report.networks.pop_back();
    } else {
        last->witnesses.pop_back();
    }
}

// A later version may know more states.
network_state state_in(unsigned bits) {
    return bits > static_cast<unsigned>(network_state::answers) ? network_state::unknown
                                                                : static_cast<network_state>(bits);
}

standing standing_in(unsigned bits) {
    return bits > static_cast<unsigned>(standing::lossy) ? standing::unknown
                                                         : static_cast<standing>(bits);
}

// Takes the witness from the front of `bytes`.
std::optional<told_witness> take_witness(std::span<const std::byte>& bytes) {
    if (bytes.empty()) {
        return std::nullopt;
    }
    const unsigned flags = load<std::uint8_t>(bytes, 0);
    const net::ip_address blank{(flags & ipv6_flag) != 0 ? net::ip_family::v6 : net::ip_family::v4};
    if (bytes.size() < 1 + blank.size_bytes()) {
        return std::nullopt;
    }
    const told_witness found{net::address_at(bytes, 1, blank.family),
                             static_cast<witness_proof>(flags & 3U), (flags & gateway_flag) != 0};
    bytes = bytes.subspan(1 + blank.size_bytes());
    return found;
}

std::optional<network_view> take_network(std::span<const std::byte>& bytes) {
    if (bytes.size() < network_bytes) {
        return std::nullopt;
    }
    const unsigned flags = load<std::uint8_t>(bytes, 6);
    network_view found{{load<std::uint32_t>(bytes, 0), load<std::uint16_t>(bytes, 4),
                        (flags & default_route_flag) != 0},
                       std::min(static_cast<net::client_sign>(flags >> clients_shift & 3U),
                                net::client_sign::certain),
                       state_in(flags & 7U),
                       std::min<std::uint8_t>(load<std::uint8_t>(bytes, 7), 100)};
    const unsigned count = load<std::uint8_t>(bytes, 8);
    bytes = bytes.subspan(network_bytes);
    for (unsigned index = 0; index < count; ++index) {
        const auto witness = take_witness(bytes);
        if (!witness) {
            return std::nullopt;
        }
        found.witnesses.push_back(*witness);
    }
    return found;
}

std::size_t store_split(const network_report& report, const split_report& split,
                        std::span<std::byte> room) {
    store(room, 0,
          static_cast<std::uint8_t>(static_cast<unsigned>(split.gate) << gate_shift |
                                    (split.has_uncarried_subnet ? uncarried_flag : 0)));
    store(room, 1, split.call_sign);
    store(room, 5, static_cast<std::uint8_t>(split.of_rest));
    std::size_t at = split_bytes;
    for (const network_view& network : report.networks) {
        const auto& own = network.own_address;
        const bool is_ipv6 = own && own->family == net::ip_family::v6;
        store(room, at++,
              static_cast<std::uint8_t>(
                  static_cast<unsigned>(network.stands) | (network.has_storage ? storage_flag : 0) |
                  (own ? address_flag : 0) | (is_ipv6 ? ipv6_address_flag : 0) |
                  (network.loses_addresses ? loses_addresses_flag : 0)));
        if (own) {
            store_bytes(room, at, std::as_bytes(std::span(own->bytes).first(own->size_bytes())));
            at += own->size_bytes();
        }
    }
    return at;
}

// Each standing that is missing stays unknown. REQUIRES: at least split_bytes.
void take_split(std::span<const std::byte> bytes, network_report& report) {
    const unsigned first = load<std::uint8_t>(bytes, 0);
    split_report& split = report.split.emplace(split_report{
        static_cast<ring_gate>(first >> gate_shift & 3U), (first & uncarried_flag) != 0});
    split.call_sign = load<std::uint32_t>(bytes, 1);
    split.of_rest = standing_in(load<std::uint8_t>(bytes, 5));
    bytes = bytes.subspan(split_bytes);
    for (network_view& network : report.networks) {
        const unsigned flags = bytes.empty() ? 0 : load<std::uint8_t>(bytes, 0);
        const net::ip_address blank{(flags & ipv6_address_flag) != 0 ? net::ip_family::v6
                                                                     : net::ip_family::v4};
        const std::size_t size = 1 + ((flags & address_flag) != 0 ? blank.size_bytes() : 0);
        if (bytes.size() < size) {
            return;
        }
        network.stands = standing_in(flags & 7U);
        network.has_storage = (flags & storage_flag) != 0;
        network.loses_addresses = (flags & loses_addresses_flag) != 0;
        if (size > 1) {
            network.own_address = net::address_at(bytes, 1, blank.family);
        }
        bytes = bytes.subspan(size);
    }
}

}  // namespace

// The nodes of two sites have other subnets, and a NIC may have no address but a virtual IP.
std::optional<std::size_t> find_counterpart(std::span<const network_key> known,
                                            const network_key& key, const network_report& theirs) {
    const auto likeness = [&](const network_key& each) {
        if (each.id == key.id && key.id != 0) {
            return 3;
        }
        const bool is_taken = std::ranges::any_of(theirs.networks, [&](const network_view& other) {
            return other.key.id == each.id && each.id != 0;
        });
        if (is_taken || each.is_of_cluster() || key.is_of_cluster()) {
            return 0;
        }
        if (each.has_default_route && key.has_default_route) {
            return 2;
        }
        return each.name == key.name ? 1 : 0;
    };
    const auto best = std::ranges::max_element(known, {}, likeness);
    if (best == known.end() || likeness(*best) == 0) {
        return std::nullopt;
    }
    return static_cast<std::size_t>(best - known.begin());
}

std::size_t encode(network_report report, std::span<std::byte> room) {
    for (bool has_rest = false; size_of(report) > room.size() && !report.networks.empty();) {
        shorten(report, has_rest);
    }
    if (report.networks.empty()) {
        return 0;
    }
    store(room, 0, report_magic);
    store(room, 1, static_cast<std::uint8_t>(report.qnetd));
    store(room, 2, static_cast<std::uint8_t>(report.networks.size()));
    store(room, 3, std::uint16_t{0});  // reserved
    std::size_t at = report_bytes;
    for (const network_view& network : report.networks) {
        store(room, at, network.key.id);
        store(room, at + 4, network.key.name);
        store(room, at + 6,
              static_cast<std::uint8_t>(static_cast<unsigned>(network.state) |
                                        static_cast<unsigned>(network.clients) << clients_shift |
                                        (network.key.has_default_route ? default_route_flag : 0)));
        store(room, at + 7, network.answered_percent);
        store(room, at + 8, static_cast<std::uint8_t>(network.witnesses.size()));
        at += network_bytes;
        for (const auto& [address, proof, is_gateway] : network.witnesses) {
            store(room, at,
                  static_cast<std::uint8_t>(
                      static_cast<unsigned>(proof) | (is_gateway ? gateway_flag : 0) |
                      (address.family == net::ip_family::v6 ? ipv6_flag : 0)));
            store_bytes(room, at + 1,
                        std::as_bytes(std::span(address.bytes).first(address.size_bytes())));
            at += 1 + address.size_bytes();
        }
    }
    return report.split ? at + store_split(report, *report.split, room.subspan(at)) : at;
}

std::optional<network_report> parse_network_report(std::span<const std::byte> bytes) {
    if (bytes.size() < report_bytes || load<std::uint8_t>(bytes, 0) != report_magic) {
        return std::nullopt;
    }
    network_report report{{}, state_in(load<std::uint8_t>(bytes, 1))};
    const unsigned count = load<std::uint8_t>(bytes, 2);
    bytes = bytes.subspan(report_bytes);
    for (unsigned index = 0; index < count; ++index) {
        auto network = take_network(bytes);
        if (!network) {
            return std::nullopt;
        }
        report.networks.push_back(std::move(*network));
    }
    if (bytes.size() >= split_bytes) {
        take_split(bytes, report);
    }
    return count == 0 ? std::nullopt : std::optional(std::move(report));
}

}  // namespace diskhb::notes
