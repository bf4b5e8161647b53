// SPDX-License-Identifier: BSD-3-Clause
// Pacemaker, as delays: each partition with quorum fences the nodes that it has lost, and then
// starts what does not run; each without quorum stops what does.
#pragma once

#include "fence_device.hpp"
#include "quorum.hpp"
#include "wiring.hpp"

namespace diskhb::situations {

class manager {
  public:
    // Whether a ping of the node to this host is answered now.
    using pinger = std::function<bool(unsigned node, unsigned whom, unsigned network)>;

    // What keeps a service from a node until a cleanup.
    struct failure {
        enum class kind { start, monitor, stop };
        kind what = kind::start;
        time began{0};
        time ended{0};
    };
    struct transition {
        node_set stops = 0;
        std::optional<unsigned> start{};
        bool is_blocked = false;
    };

    // All services begin on the first node.
    manager(stage& at, const wiring& wires, const totem& rings, const quorum& votes, pinger pings);

    void start(unsigned node);
    void lose(unsigned node);  // with its power
    // Stops its services. Returns whether the node can be switched off now.
    bool shut_down(unsigned node);
    void clean_up(unsigned node, std::size_t index);
    // Returns the node that has been fenced just now.
    std::optional<unsigned> step();

    // From the begin of its start to the end of its stop.
    bool has_service(unsigned node, std::size_t index) const;
    bool has_address(unsigned node, std::size_t index) const;
    bool announces(unsigned node, std::size_t index) const;
    bool serves(unsigned node, std::size_t index) const;
    bool is_online(unsigned node) const { return at_.now >= nodes_[node].online_at; }
    const std::optional<failure>& failure_of(unsigned node, std::size_t index) const {
        return nodes_[node].services[index].ban;
    }
    // The online members, as the node sees them.
    node_set partition_of(unsigned node) const;
    // What the scheduler of the node's partition would do with a service, if the `pardoned` nodes
    // had no failure.
    transition plan(unsigned node, std::size_t index, node_set pardoned) const;
    // It differs whenever the CIB of the node's partition does. Unset while that takes no change.
    std::optional<std::size_t> revision(unsigned node) const;
    // Whether nothing more would happen without a further fault.
    bool is_idle() const;
    // What needs an administrator.
    std::vector<std::string> stuck() const;

  private:
    enum class run_state { stopped, starting, running, failed, stopping, stop_failed };
    struct instance {
        run_state state = run_state::stopped;
        time since = long_ago;
        time monitor_at{0};
        unsigned address_losses = 0;  // at its start
        std::optional<failure> ban{};
    };
    // What a node's CIB says about each node.
    struct knowledge {
        time seen_at = long_ago;
        time cleared_at = long_ago;  // by a fencing or a shutdown
    };
    struct ping_agent {
        time monitor_at{0};
        bool is_answered = true;  // the last monitor
        time changed_at = long_ago;
        bool attribute = true;
    };
    struct member {
        time online_at = never;
        bool is_leaving = false;
        by_node<knowledge> cib{};
        by_node<std::optional<time>> fences_at{};  // its orders, by victim
        std::vector<instance> services{};
        ping_agent ping{};
    };

    void enter(unsigned node, std::size_t index, run_state state);
    void follow_action(unsigned node, std::size_t index);
    void follow_ping(unsigned node);
    void follow_orders(unsigned node);
    void follow_partition(node_set online);
    void share_cibs(node_set online);
    node_set unclean(node_set online) const;
    void place(node_set online, std::size_t index);
    void clear(unsigned victim, node_set told);
    bool misses_carrier(unsigned node) const;
    node_set active_among(node_set online, std::size_t index) const;
    node_set eligible_among(node_set online, std::size_t index, node_set pardoned = 0) const;
    bool may_stay(node_set active, node_set eligible) const;

    stage& at_;
    const wiring& wires_;
    const totem& rings_;
    const quorum& votes_;
    pinger pings_;
    fence_device device_{at_};
    by_node<member> nodes_{};
};

}  // namespace diskhb::situations
