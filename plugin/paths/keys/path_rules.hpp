// SPDX-License-Identifier: BSD-3-Clause
// The settings of path_policy, and the votes that it counts. Plain values.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>

#include "plugin/notes/path_view.hpp"

namespace diskhb::ringd {

// The key `services`: what becomes of those on a node that is cut off. `by_host` and `move` put it
// into standby; `close` closes the ring, and leaves the rest to the cluster.
enum class service_rule { unset, by_host, move, stay, close };

constexpr const char* name_of(service_rule rule) noexcept {
    return std::array{"", "auto", "move", "stay", "close"}[static_cast<std::size_t>(rule)];
}

// Who decides between sides that are not quorate by the votes of their nodes.
enum class quorum_arbiter { none, disk, qdevice, qdevice_by_heuristics };

struct path_rules {
    std::uint32_t node_id = 0;
    std::chrono::milliseconds token{0};
    std::map<std::uint32_t, unsigned> votes;  // of all nodes
    std::optional<std::chrono::seconds> on_ring_most;
    std::chrono::milliseconds consensus{0};
    service_rule services = service_rule::unset;
    std::optional<std::chrono::seconds> cut_off_after{};
    std::chrono::seconds stop_deadline{10};
    quorum_arbiter arbiter = quorum_arbiter::none;
    std::uint32_t tie_winner = 0;  // whose half a QDevice or auto_tie_breaker prefers

    bool moves_services() const noexcept {
        return services == service_rule::by_host || services == service_rule::move;
    }
    bool may_leave() const noexcept {
        return on_ring_most || moves_services() || services == service_rule::close;
    }
    // Location rules of a cluster without the key `services` count on a short wait.
    std::chrono::milliseconds cut_off_wait() const noexcept {
        if (cut_off_after) {
            return *cut_off_after;
        }
        return services == service_rule::unset ? std::chrono::seconds(2) : token + consensus;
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
};

}  // namespace diskhb::ringd
