// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd has found about this node's network, in a file beside its socket (diskhbd(8),
// "FILES"). The next diskhbd, diskhb-quorumd and diskhb-attributes read it. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace diskhb::host {

struct network_record {
    // A record that was not written again within its lifetime says nothing.
    static constexpr std::chrono::seconds renewal{10};
    static constexpr std::chrono::seconds lifetime{60};

    bool is_cut_off = false;
    bool takes_over = false;  // this node would win a tie on the quorum disk
    bool had_network = false;
    bool serves_nodes_alone = false;
    // See ringd::gate.
    unsigned closing_reason = 0;
    std::uint32_t closed_for = 0;  // the node that the reason is about
    std::set<std::uint32_t> closed{};
    // By interface: the address of a host that is no node, and has been seen there.
    std::map<std::string, std::string> strangers{};
    bool operator==(const network_record&) const = default;
};

network_record read_network_record(const std::string& socket);
// Returns the problem, if any.
std::string write_network_record(const std::string& socket, const network_record& record);

}  // namespace diskhb::host
