// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd and the process that talks to Pacemaker tell each other. Plain values. They are
// written to files, so do not change the numbers.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

namespace diskhb::rules {

enum class node_role : std::uint8_t {
    unknown = 0,     // it is not heard on the volume
    sound = 1,       // no side is better than its own
    apart = 2,       // one is, but it keeps its services for now
    cut_off = 3,     // one is, and it must give up its services
    recovering = 4,  // it has given them up, and its network has not been steady since
};

constexpr bool gives_up(node_role role) noexcept {
    return role == node_role::cut_off || role == node_role::recovering;
}

// As one node sees them.
struct node_roles {
    std::uint32_t own_id = 0;
    std::chrono::seconds deadline{0};  // for a node that is cut off to become empty
    std::map<std::uint32_t, node_role> roles;
    // Without the ring, Pacemaker has lost a node without network after this time.
    std::chrono::seconds lost_after{60};

    node_role of(std::uint32_t node_id) const {
        const auto found = roles.find(node_id);
        return found == roles.end() ? node_role::unknown : found->second;
    }
    bool operator==(const node_roles&) const = default;
};

// All that diskhbd tells the unit beside Pacemaker.
struct network_outlook {
    std::optional<node_roles> roles;  // unset if services do not follow the network
    bool is_cut_off = false;
    unsigned nodes_on_ring = 0;  // for so many nodes, the ring replaces the network now

    bool operator==(const network_outlook&) const = default;
};

// The cluster manager on this node.
enum class manager_state : std::uint8_t {
    none = 0,
    pacemaker_busy = 1,      // services may run here that could run elsewhere
    pacemaker_settled = 2,   // this node is empty, or its services must stay
    pacemaker_silent = 3,    // the process that talks to it has died
    proxmox = 4,             // with HA guests
    pacemaker_unfenced = 5,  // like pacemaker_busy, and STONITH is disabled
    pacemaker_alone = 6,     // no process talks to it, so no standby can begin
    proxmox_idle = 7,        // without HA guests
};

}  // namespace diskhb::rules
