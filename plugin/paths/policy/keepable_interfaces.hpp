// SPDX-License-Identifier: BSD-3-Clause
// On which interfaces NetworkManager may keep the addresses without a carrier, by what Pacemaker's
// configuration adds to the host's facts. Pure functions.
#pragma once

#include <set>
#include <string>

namespace diskhb::paths {

// Those on which neither the host nor Corosync's links need the addresses to go.
struct keepable_interfaces {
    std::set<std::string> with_carrier{};
    std::set<std::string> without_carrier{};
    std::size_t nodes = 0;  // of Corosync

    bool operator==(const keepable_interfaces&) const = default;
};

// What ends the services of a node that the others have lost.
struct cluster_guards {
    bool has_fencing = false;
    bool stops_without_quorum = false;
};

// One of two nodes can keep its quorum, and a quorum device can go.
constexpr bool stops_cut_node(const cluster_guards& guards, std::size_t nodes) noexcept {
    return guards.has_fencing || (nodes > 2 && guards.stops_without_quorum);
}

// An interface without a carrier never joins the `kept` ones, since its addresses may be gone. It
// stays among them whatever the guards, since the ring would close between nodes that have theirs.
inline std::set<std::string> interfaces_to_keep(const keepable_interfaces& keepable,
                                                const cluster_guards& guards,
                                                const std::set<std::string>& kept) {
    auto wanted =
        stops_cut_node(guards, keepable.nodes) ? keepable.with_carrier : std::set<std::string>();
    for (const std::string& name : keepable.without_carrier) {
        if (kept.contains(name)) {
            wanted.insert(name);
        }
    }
    return wanted;
}

}  // namespace diskhb::paths
