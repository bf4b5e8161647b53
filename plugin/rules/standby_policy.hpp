// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker must be told about nodes that are cut off (doc/design/path-choice.md, "Standby").
// Each node runs it. A pure state machine, step(input, now) -> orders; not thread-safe.
#pragma once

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
    bool is_joining = false;  // a new DC; that hides whether it is in standby
};

struct managed_cluster {
    bool can_fence = false;  // it has quorum, and STONITH is enabled
    std::vector<managed_node> nodes;
};

enum class standby_action { begin, end, fence };
using standby_order = std::pair<standby_action, std::uint32_t>;

struct standby_decision {
    std::vector<standby_order> orders;
    manager_state own = manager_state::pacemaker_busy;
    bool is_waiting = false;  // an order will soon be due
};

class standby_policy {
  public:
    using time = std::chrono::nanoseconds;
    // One node is responsible for each order. The others give it after this time.
    static constexpr std::chrono::seconds stand_in_after{2};

    standby_decision step(const node_roles& seen, const managed_cluster& cluster, time now);

  private:
    std::map<standby_order, time> wanted_since_;
};

}  // namespace diskhb::rules
