// SPDX-License-Identifier: BSD-3-Clause
// Without a route to its address, IPaddr2 fails its monitor and its start, and reports a clean stop
// but leaves the address. It would be on two nodes when the interface returns. Pure functions.
#pragma once

namespace diskhb::pacemaker {

// As Pacemaker sees a resource.
struct resource_place {
    bool is_managed = false;
    bool runs_here = false;  // and has neither failed nor begun to stop
    bool runs_elsewhere = false;
};

enum class address_fate { keep, watch, remove };

// For a virtual IP on this node that has, or lately had, neither a carrier nor a route. One that
// Pacemaker runs here stays: the outage may be short, or the relay may carry a routed address.
constexpr address_fate fate_of_address(const resource_place& place, bool is_stranded) noexcept {
    if (!is_stranded && place.runs_here) {
        return address_fate::keep;
    }
    const bool is_abandoned = is_stranded ? !place.runs_here : place.runs_elsewhere;
    return place.is_managed && is_abandoned ? address_fate::remove : address_fate::watch;
}

}  // namespace diskhb::pacemaker
