// SPDX-License-Identifier: BSD-3-Clause
// A request on the control socket of diskhbd or diskhb-copyd: one JSON object on one line
// (diskhbd(8), "CONTROL SOCKET"). Pure functions; thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace diskhb::control {

inline constexpr std::uint32_t node_id_max = 65535;  // highest node id accepted in a request
inline constexpr std::chrono::milliseconds ping_timeout_max{10000};
inline constexpr std::chrono::milliseconds copy_timeout_max{600000};
inline constexpr std::chrono::milliseconds copy_timeout_default{10000};

// diskhb-copyd(8) accepts all of these verbs except ping, services and episodes.
enum class request_verb { invalid, status, ping, version, copy, services, episodes };

struct control_request {
    request_verb verb = request_verb::invalid;
    std::string error;          // why the request is invalid; otherwise empty
    std::string ring;           // interface; empty: the only ring (ping) or all rings (copy)
    std::uint32_t node_id = 0;  // ping: target; copy: node whose writes are copied (0: this node)
    bool wait = false;          // copy: reply only when replication is complete
    std::chrono::milliseconds timeout{1000};
    std::string after;  // episodes: the reply waits while this is the generation
};
control_request parse_request(std::string_view line);

}  // namespace diskhb::control
