// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/probe_datagram.hpp"

#include <algorithm>

#include "base/bytes.hpp"

namespace diskhb::sensor {

namespace {

constexpr std::size_t held_at = ringd::peer_probe_bytes;
constexpr std::size_t life_at = held_at + 4;

constexpr std::size_t answer_at(std::size_t index) noexcept {
    return probe_datagram::reply_bytes + 12 * index;
}
static_assert(answer_at(probe_datagram().answers.size()) == probe_datagram::probe_bytes);

}  // namespace

std::vector<std::byte> encode(const probe_datagram& datagram, std::size_t least_bytes) {
    const bool is_reply = datagram.probe.is_reply;
    std::vector<std::byte> bytes(std::max(
        least_bytes, is_reply ? probe_datagram::reply_bytes : probe_datagram::probe_bytes));
    store_bytes(bytes, 0, ringd::encode(datagram.probe));
    store(bytes, held_at, datagram.held_us);
    store(bytes, life_at, datagram.life);
    for (std::size_t index = 0; !is_reply && index < datagram.answers.size(); ++index) {
        store(bytes, answer_at(index), datagram.answers[index].token);
        store(bytes, answer_at(index) + 8, datagram.answers[index].held_us);
    }
    return bytes;
}

std::optional<probe_datagram> parse_probe_datagram(std::span<const std::byte> bytes) noexcept {
    const auto probe = ringd::parse_peer_probe(bytes);
    if (!probe) {
        return std::nullopt;
    }
    probe_datagram found{*probe};
    if (bytes.size() < probe_datagram::reply_bytes) {
        return probe->tests_firewalls() ? std::optional(found) : std::nullopt;
    }
    found.held_us = load<std::uint32_t>(bytes, held_at);
    found.life = load<std::uint32_t>(bytes, life_at);
    const bool has_answers = !probe->is_reply && bytes.size() >= probe_datagram::probe_bytes;
    for (std::size_t index = 0; has_answers && index < found.answers.size(); ++index) {
        found.answers[index] = {load<std::uint64_t>(bytes, answer_at(index)),
                                load<std::uint32_t>(bytes, answer_at(index) + 8)};
    }
    return found;
}

}  // namespace diskhb::sensor
