// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd has found about this node's network, in a file beside its socket (diskhbd(8),
// "FILES"). The next diskhbd, diskhb-quorumd and the resource agent read it. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string>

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
    // The rest is missing before version 0.6.0. See ringd::closing_policy.
    unsigned closing_reason = 0;
    std::uint32_t closed_for = 0;  // the node that the reason is about
    bool is_lasting = false;
    std::set<std::uint32_t> closed{};
    bool operator==(const network_record&) const = default;
};

network_record read_network_record(const std::string& socket);
// Returns the problem, if any.
std::string write_network_record(const std::string& socket, const network_record& record);

// diskhb-standby has this file while it acts. systemd deletes it at a stop, but not at a restart.
inline constexpr const char* standby_memory_path = "/run/diskhb-standby/memory";

// Only diskhbd 0.4.0 writes this file, for a process of its resource agent.
std::string roles_path(const std::string& socket);

}  // namespace diskhb::daemon
