// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker must be told about nodes that are cut off (doc/design/path-choice.md, "Standby").
// Each node runs it. A pure state machine, step(input, now) -> orders; not thread-safe.
#pragma once

#include <utility>
#include <vector>

#include "plugin/rules/node_role.hpp"

namespace diskhb::rules {

struct managed_node {
    std::uint32_t node_id = 0;
    bool is_online = false;   // and neither shutting down nor waiting to be fenced
    bool is_standby = false;  // by anybody
    bool has_our_standby = false;
    bool is_in_maintenance = false;  // also by maintenance-mode
    bool runs_services = false;
    bool is_joining = false;   // a new DC; that hides whether it is in standby
    bool is_stopping = false;  // a service
    bool is_lost = false;      // it has left the membership without a shutdown
    bool is_moving = false;    // it stops a service that the administrator has sent away
};

struct managed_cluster {
    bool can_fence = false;  // STONITH is enabled
    std::vector<managed_node> nodes;
    bool has_quorum = true;
    unsigned fence_attempts = 10;  // for one node, at most
    // A managed service that should run does so nowhere, and Pacemaker does nothing about it.
    bool has_homeless_service = false;
};

enum class standby_action { begin, end, fence };
using standby_order = std::pair<standby_action, std::uint32_t>;

struct standby_decision {
    std::vector<standby_order> orders;
    manager_state own = manager_state::pacemaker_busy;
};

class standby_policy {
  public:
    using time = std::chrono::nanoseconds;
    // One node is responsible for each order. The others give it after this time.
    static constexpr std::chrono::seconds stand_in_after{2};
    static constexpr std::chrono::seconds fence_again_after{2};
    // Pacemaker may show a node as online for so long after its fencing.
    static constexpr std::chrono::seconds fencing_lasts{20};
    // A diskhbd that restarts hears the others again within this time.
    static constexpr std::chrono::seconds role_lasts{4};
    // After a longer time without news of Pacemaker, a stop may be another one.
    static constexpr std::chrono::seconds stop_lasts{5};
    // From the last sign that a node is lost until Pacemaker shows its standby, at most.
    static constexpr std::chrono::seconds loss_lasts{10};
    // Pacemaker is also idle for a moment between two transitions.
    static constexpr std::chrono::seconds homeless_after{1};

    // Of a node that must become empty.
    struct deadline {
        time since{0};
        unsigned attempts = 0;  // to fence it
        time ask_at{0};
    };
    using deadline_map = std::map<std::uint32_t, deadline>;

    standby_policy() = default;
    // Goes on with the deadlines of an earlier process.
    explicit standby_policy(deadline_map former) : deadlines_(std::move(former)) {}

    // Call it also before any node gives up. If the network returns just as a standby begins, the
    // role `cut_off` can pass between two steps.
    void note_losses(const network_outlook& outlook, time now);
    // In place of step(), while no node gives up.
    void rest();
    // Repeats `begin` and `end` until the cluster shows them, but `fence` only once it has ended.
    standby_decision step(const node_roles& seen, const managed_cluster& cluster, time now);
    void end_fencing(std::uint32_t node_id, bool has_succeeded, time now);
    const deadline_map& deadlines() const noexcept { return deadlines_; }

  private:
    void follow_roles(const node_roles& seen, time now);
    bool has_successor(const node_roles& seen, const managed_cluster& cluster, time now) const;
    bool is_still_emptying(const node_roles& seen, const managed_cluster& cluster,
                           const managed_node& node, time now);
    // Returns whether the standby of this node only keeps a service from running.
    bool follow_homeless(const node_roles& seen, const managed_cluster& cluster, time now);
    // Returns whether one runs.
    bool follow_deadline(const managed_node& node, bool is_due, time now);
    // Returns false if it is not the time for that.
    static bool begin_fencing(const node_roles& seen, const managed_cluster& cluster,
                              deadline& running, time now);

    std::map<standby_order, time> wanted_since_;
    std::map<std::uint32_t, time> sound_until_;
    std::map<std::uint32_t, time> heard_at_;
    std::map<std::uint32_t, time> stopping_until_;
    std::map<std::uint32_t, time> lost_until_;
    deadline_map deadlines_;
    std::optional<time> homeless_since_;
    bool is_on_ring_ = false;  // it replaces the network to some node
};

}  // namespace diskhb::rules
