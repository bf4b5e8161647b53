// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker must be told about nodes that are cut off (doc/design/path-choice.md, "Standby").
// Each node runs it. A pure state machine, step(input, now) -> orders; not thread-safe.
#pragma once

#include <boost/describe/enum.hpp>
#include <utility>
#include <vector>

#include "plugin/paths/policy/node_role.hpp"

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

// Whether a node must become empty. It must for the first three.
enum class empty_reason {
    cut_off,
    recovering,
    stop_outlasts_role,
    no_successor,
    in_maintenance,
    not_affected,
    role_over,
};
BOOST_DESCRIBE_ENUM(empty_reason, cut_off, recovering, stop_outlasts_role, no_successor,
                    in_maintenance, not_affected, role_over)

// The standby begins for the first, ends for the next three, and otherwise stays as it is.
enum class order_reason {
    cut_off,
    homeless_service,
    successor_gone,
    fault_over,
    no_standby_of_ours,
    still_emptying,
    fault_lasts,
};
BOOST_DESCRIBE_ENUM(order_reason, cut_off, homeless_service, successor_gone, fault_over,
                    no_standby_of_ours, still_emptying, fault_lasts)

// A deadline runs only for the first.
enum class deadline_reason { runs, no_services, in_maintenance, planned, no_standby, loss_unseen };
BOOST_DESCRIBE_ENUM(deadline_reason, runs, no_services, in_maintenance, planned, no_standby,
                    loss_unseen)

// This node asks for the fencing only for the first.
enum class fence_reason {
    overdue,
    own_node,
    no_deadline,
    need_not_empty,
    stonith_disabled,
    no_quorum,
    not_sound,
    still_waiting,
    has_asked,
    attempts_used,
};
BOOST_DESCRIBE_ENUM(fence_reason, overdue, own_node, no_deadline, need_not_empty, stonith_disabled,
                    no_quorum, not_sound, still_waiting, has_asked, attempts_used)

struct standby_reasons {
    std::uint32_t node_id;
    empty_reason empty;
    order_reason order;
    deadline_reason deadline;
    fence_reason fence;

    bool operator==(const standby_reasons&) const = default;
};

struct standby_decision {
    std::vector<standby_order> orders;
    std::vector<standby_reasons> reasons;  // for each node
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
    empty_reason why_empty(const node_roles& seen, const managed_cluster& cluster,
                           const managed_node& node, time now);
    order_reason why_order(const node_roles& seen, const managed_cluster& cluster,
                           const managed_node& node, empty_reason empty, bool is_in_the_way,
                           time now) const;
    // Returns whether the standby of this node only keeps a service from running.
    bool follow_homeless(const node_roles& seen, const managed_cluster& cluster, time now);
    deadline_reason follow_deadline(const managed_node& node, bool is_due, time now);
    fence_reason why_fence(const node_roles& seen, const managed_cluster& cluster,
                           std::uint32_t node_id, empty_reason empty, time now) const;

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
