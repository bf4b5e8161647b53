// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd has found about this node's network, in a file beside its socket (diskhbd(8),
// "FILES"). The next diskhbd, diskhb-quorumd and the resource agent read it. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace diskhb::daemon {

struct network_record {
    // A record that was not written again within its lifetime says nothing.
    static constexpr std::chrono::seconds renewal{10};
    static constexpr std::chrono::seconds lifetime{60};

    bool is_cut_off = false;
    bool takes_over = false;  // from the only other node, which is cut off and will leave
    bool had_gateway = false;
    bool has_left = false;
    bool had_network = false;
    std::int64_t alone_since_ns = 0;  // by system_clock; 0 if a network reaches another node
    bool operator==(const network_record&) const = default;
};

network_record read_network_record(const std::string& socket);
// Returns the problem, if any.
std::string write_network_record(const std::string& socket, const network_record& record);

}  // namespace diskhb::daemon
