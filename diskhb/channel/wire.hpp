// SPDX-License-Identifier: BSD-3-Clause
// The wire format of a channel connection: hellos, then frames (doc/design/channel.md, "On the
// wire"). Decoders do not trust the received bytes. Pure functions; thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "diskhb/error.hpp"
#include "diskhb/node.hpp"

namespace diskhb::channels {

enum class path : std::uint8_t { network = 0, volume = 1 };
inline constexpr std::size_t path_count = 2;
constexpr std::size_t index_of(path which) noexcept { return static_cast<std::size_t>(which); }
constexpr path other(path which) noexcept {
    return which == path::network ? path::volume : path::network;
}

struct endpoint {
    std::uint32_t node_id = 0;
    std::string name;
    auto operator<=>(const endpoint&) const = default;
};
inline constexpr std::size_t name_bytes_max = 255;
inline constexpr std::uint32_t heartbeat_us_max = 10'000'000;

// The first data that each side sends on a connection. Identifies the sender and the receiver, and
// reports how far the message stream has been received.
struct hello {
    std::string cluster_name;
    endpoint from;
    endpoint to;
    path which = path::network;
    std::uint64_t incarnation = 0;        // random, never 0; new for each channel object
    std::uint64_t known_incarnation = 0;  // incarnation of endpoint `to`; 0 if unknown
    std::uint64_t wanted = 0;  // number of the first message that endpoint `from` has not consumed
    std::uint64_t window_bytes = 0;
    std::uint32_t heartbeat_us = 0;
    bool operator==(const hello&) const = default;
};

// Size of the first part of a hello, which contains the length of the entire hello.
inline constexpr std::size_t hello_prefix_bytes = 12;
inline constexpr std::size_t hello_bytes_max = 64 + 3 * name_bytes_max + 4;

// REQUIRES: each name has 1 .. name_bytes_max bytes.
std::vector<std::byte> encode_hello(const hello& content);
// The length of the entire hello. Errors: truncated, bad_magic, other_version, malformed.
result<std::size_t> hello_length(std::span<const std::byte> prefix) noexcept;
// Errors: those of hello_length(), torn (checksum), malformed (a field is out of range).
result<hello> decode_hello(std::span<const std::byte> bytes);

enum class frame_kind : std::uint8_t {
    message = 1,
    beat = 2,    // header only; must be answered immediately
    answer = 3,  // header only; must not be answered
};

// Every header contains its sender's acknowledgements, regardless of the kind of frame.
struct frame_header {
    frame_kind kind = frame_kind::beat;
    std::uint32_t length_bytes = 0;  // length of the payload, 0 .. max_message_bytes
    std::uint64_t sequence = 0;      // number of the message; 0 for other kinds
    std::uint64_t wanted = 0;        // first message that this frame's sender has not consumed
    // Total bytes that this frame's sender has received on this connection; proves to the other
    // side that the connection works.
    std::uint64_t received_bytes = 0;
    std::uint32_t payload_crc = 0;  // CRC32C
    bool operator==(const frame_header&) const = default;
};
inline constexpr std::size_t frame_header_bytes = 40;
using header_bytes = std::array<std::byte, frame_header_bytes>;

header_bytes encode_header(const frame_header& content) noexcept;
// Errors: truncated, torn (checksum), malformed.
result<frame_header> decode_header(std::span<const std::byte> bytes) noexcept;

std::uint32_t crc_of(std::span<const std::byte> payload) noexcept;

}  // namespace diskhb::channels
