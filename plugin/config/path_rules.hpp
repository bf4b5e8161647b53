// SPDX-License-Identifier: BSD-3-Clause
// The settings of path_policy, and the votes that it counts. Plain values.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>

#include "plugin/notes/path_view.hpp"

namespace diskhb::config {

// The key `services`: whether the ring closes to a node that its clients may have lost. With `move`
// it does so although a relay serves them.
enum class service_rule { unset, move, stay, close };

constexpr const char* name_of(service_rule rule) noexcept {
    return std::array{"", "move", "stay", "close"}[static_cast<std::size_t>(rule)];
}

// A missing key means what the set-up writes. `has_services`: a manager, a virtual IP or a guest
// has been seen. Otherwise the only service is the membership.
constexpr service_rule rule_in_force(service_rule written, bool has_services) noexcept {
    return written == service_rule::unset && has_services ? service_rule::close : written;
}

// Whether this host is one of Proxmox VE, where only HA guests fail over.
enum class proxmox_state { none, with_ha_guests, idle };

// Who decides between sides that are not quorate by the votes of their nodes.
enum class quorum_arbiter { none, disk, qdevice };

struct path_rules {
    std::uint32_t node_id = 0;
    std::chrono::milliseconds token{0};
    std::map<std::uint32_t, unsigned> votes;  // of all nodes
    std::chrono::milliseconds consensus{0};
    service_rule services = service_rule::unset;
    quorum_arbiter arbiter = quorum_arbiter::none;
    std::uint32_t tie_winner = 0;  // whose half auto_tie_breaker prefers

    bool may_close() const noexcept {
        return services == service_rule::close || services == service_rule::move;
    }

    // Whether the ring may carry a split only with a proof.
    bool needs_proof(proxmox_state proxmox) const noexcept {
        return may_close() && proxmox != proxmox_state::idle;
    }
    // Whether it may do so only together with all traffic between the nodes.
    bool needs_all_subnets(proxmox_state proxmox) const noexcept {
        return may_close() && proxmox == proxmox_state::none;
    }
    // With "move", the owner knows of clients that the relay cannot carry. Guests are such clients.
    bool counts_relay(proxmox_state proxmox) const noexcept {
        return services != service_rule::move && proxmox == proxmox_state::none;
    }

    unsigned votes_of(const std::vector<std::uint32_t>& side) const {
        unsigned sum = 0;
        for (const std::uint32_t each : side) {
            sum += votes.contains(each) ? votes.at(each) : 0;
        }
        return sum;
    }
    unsigned all_votes() const noexcept {
        unsigned sum = 0;
        for (const auto& each : votes) {
            sum += each.second;
        }
        return sum;
    }
    bool is_majority(unsigned count) const noexcept { return 2 * count > all_votes(); }
};

struct vote_count {
    unsigned needed = 0;  // for quorum; 0 if not known
    unsigned of_device = 0;
    bool has_device_vote = false;
    bool is_quorate = false;
    bool may_be_ignored = false;  // the manager may fail over without quorum
};

}  // namespace diskhb::config
