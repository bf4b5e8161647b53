// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd has found about this node's network, in files beside its socket (diskhbd(8),
// "FILES"). The next diskhbd, diskhb-quorumd and the resource agent read them. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "plugin/rules/node_role.hpp"

namespace diskhb::daemon {

struct network_record {
    // A record that was not written again within its lifetime says nothing.
    static constexpr std::chrono::seconds renewal{10};
    static constexpr std::chrono::seconds lifetime{60};

    bool is_cut_off = false;
    bool takes_over = false;   // from a side that is cut off, and may leave
    bool had_gateway = false;  // only version 0.3.0 needs it
    bool has_left = false;
    bool had_network = false;
    std::int64_t alone_since_ns = 0;  // by system_clock; 0 if a network reaches another node
    bool gives_up = false;
    bool serves_nodes_alone = false;
    bool operator==(const network_record&) const = default;
};

network_record read_network_record(const std::string& socket);
// Returns the problem, if any.
std::string write_network_record(const std::string& socket, const network_record& record);

// diskhbd keeps this file while services may move. What has grown old in it counts for less.
inline constexpr std::chrono::seconds roles_renewal{1};
std::string roles_path(const std::string& socket);
std::optional<rules::node_roles> read_roles(const std::string& socket);
// Deletes the file for nullopt. Returns the problem, if any.
std::string write_roles(const std::string& socket, const std::optional<rules::node_roles>& seen);

// The answer of the process that talks to Pacemaker, which it renews as often.
rules::manager_state read_pacemaker_state(const std::string& socket);
std::string write_pacemaker_state(const std::string& socket, rules::manager_state state);

}  // namespace diskhb::daemon
