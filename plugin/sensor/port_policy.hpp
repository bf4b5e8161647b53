// SPDX-License-Identifier: BSD-3-Clause
// Whether a detour over the ring can help one NIC of this node, for routes and the relay. A pure
// function of the sensor's snapshot. Times are steps of 100 ms.
#pragma once

#include "plugin/notes/network_view.hpp"

namespace diskhb::sensor {

enum class port_verdict { unknown, works, silent, no_carrier };

constexpr bool is_lost(port_verdict verdict) noexcept {
    return verdict == port_verdict::silent || verdict == port_verdict::no_carrier;
}

struct port_signs {
    static constexpr unsigned doubt_after = 3;
    static constexpr unsigned silent_after = 9;
    // Answers may be waiting behind other traffic.
    static constexpr unsigned busy_silent_after = 30;

    notes::network_state state = notes::network_state::unknown;
    // Since any node has answered by this NIC; unset if none is on its network.
    std::optional<unsigned> nodes_missed{};
    bool is_busy = false;
    bool is_drill = false;
    // In place of nodes_missed: since its witnesses answer only other nodes. 0 without the relay.
    unsigned silent_for = 0;

    // A NIC that still reaches any host has clients to lose, and no detour gets round a filter.
    port_verdict verdict() const noexcept {
        using enum notes::network_state;
        if (state == no_carrier) {
            return port_verdict::no_carrier;
        }
        if ((state != silent && state != unknown) ||
            nodes_missed.value_or(doubt_after) < doubt_after) {
            return port_verdict::works;
        }
        const unsigned patience = is_busy ? busy_silent_after : silent_after;
        return state == silent && nodes_missed.value_or(silent_for) >= patience && !is_drill
                   ? port_verdict::silent
                   : port_verdict::unknown;
    }
};

}  // namespace diskhb::sensor
