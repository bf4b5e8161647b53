// SPDX-License-Identifier: BSD-3-Clause
// What diskhbd and diskhb-standby believe while the other does not answer. Pure functions.
#pragma once

#include "plugin/paths/policy/node_role.hpp"

namespace diskhb::rules {

// Nobody is fenced on old news, and the standby of this node outlasts a restart of diskhbd. Once
// the ring has been away for long, the membership shows that no other member is better off.
inline network_outlook without_daemon(network_outlook last, std::chrono::nanoseconds silent_for) {
    const bool lasts = silent_for < std::chrono::minutes(1);
    if (auto& seen = last.roles) {
        node_role own = node_role::apart;
        if (gives_up(seen->of(seen->own_id))) {
            own = lasts ? node_role::recovering : own;
        } else if (silent_for >= seen->lost_after) {
            own = node_role::sound;
        }
        seen->roles = {{seen->own_id, own}};
    }
    return lasts ? last : network_outlook{last.roles};
}

// `should_run`: the unit has not been stopped, and has a cluster to act in.
constexpr manager_state without_unit(manager_state last, std::chrono::nanoseconds silent_for,
                                     bool should_run) noexcept {
    using enum manager_state;
    if (!should_run && silent_for >= std::chrono::seconds(2)) {
        return none;
    }
    // Longer than the calls to a Pacemaker that is slow.
    const bool is_silent = silent_for >= std::chrono::seconds(20);
    return is_silent && last != none && last != pacemaker_unfenced ? pacemaker_silent : last;
}

}  // namespace diskhb::rules
