// SPDX-License-Identifier: BSD-3-Clause
// A probe or a reply as a UDP datagram (doc/design/traffic.md, "Probes"). Pure functions;
// thread-safe.
//
// The peer_probe is followed by held_us (4) and life (4), and in a probe by two answers: a token
// (8) and held_us (4). All are little-endian, and zeros fill a large probe.
#pragma once

#include <vector>

#include "plugin/sensor/peer_probe.hpp"

namespace diskhb::sensor {

// Stands for a reply to a probe that went the other way.
struct probe_answer {
    std::uint64_t token = 0;  // 0: none
    std::uint32_t held_us = 0;
    bool operator==(const probe_answer&) const = default;
};

struct probe_datagram {
    static constexpr std::size_t reply_bytes = ringd::peer_probe_bytes + 8;
    static constexpr std::size_t probe_bytes = reply_bytes + 24;

    ringd::peer_probe probe;
    std::uint32_t held_us = 0;  // from the arrival of the probe until this reply was sent
    // Differs after each start of the sending diskhbd. Never 0, for which version 0.7.0 would
    // send separate replies.
    std::uint32_t life = 0;
    std::array<probe_answer, 2> answers{};
    bool operator==(const probe_datagram&) const = default;
};

std::vector<std::byte> encode(const probe_datagram& datagram, std::size_t least_bytes);
// nullopt if the bytes are none. Only a firewall test may end behind its peer_probe, since a reply
// would amplify so short a probe.
std::optional<probe_datagram> parse_probe_datagram(std::span<const std::byte> bytes) noexcept;

}  // namespace diskhb::sensor
