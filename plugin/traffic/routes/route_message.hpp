// SPDX-License-Identifier: BSD-3-Clause
// A message that the daemons of a route's users and carriers send each other regularly. It names
// the routes that the receiver carries for the sender, and the routes that the sender is ready to
// carry. It is one JSON object, sent over the ring as a daemon message. Received messages are
// untrusted: they only name routes, and what a route allows is set in each node's own
// configuration. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace diskhb::ringd {

inline constexpr std::size_t route_message_bytes_max = 1024;

struct route_message {
    std::string cluster_name;
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::vector<std::string> uses;     // routes that node `to` is relaying for node `from`
    std::vector<std::string> carries;  // routes that node `from` is ready to relay
    bool operator==(const route_message&) const = default;
};

std::string encode(const route_message& message);
// Returns nullopt if the bytes are not a route message.
std::optional<route_message> parse_route_message(std::span<const std::byte> bytes);

}  // namespace diskhb::ringd
