// SPDX-License-Identifier: BSD-3-Clause
// All that diskhbd tells the unit beside Pacemaker. Plain values.
#pragma once

namespace diskhb::paths {

struct network_outlook {
    bool is_cut_off = false;
    unsigned nodes_on_ring = 0;  // for so many nodes, the ring replaces the network now

    bool operator==(const network_outlook&) const = default;
};

// diskhb-attributes keeps this file while Pacemaker starts no service without quorum.
inline constexpr const char* needs_quorum_mark = "/run/diskhb-attributes/needs-quorum";

}  // namespace diskhb::paths
