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

    // All services begin on the first node.
    manager(stage& at, const wiring& wires, const totem& rings, const quorum& votes, pinger pings);

    void start(unsigned node);
    void lose(unsigned node);  // with its power
    // Stops its services. Returns whether the node can be switched off now.
    bool shut_down(unsigned node);
    // See rules::network_outlook.
    void take_nodes_on_ring(unsigned node, unsigned count);
    // Returns the node that has been fenced just now.
    std::optional<unsigned> step();

    // From the begin of its start to the end of its stop.
    bool has_service(unsigned node, std::size_t index) const;
    bool has_address(unsigned node, std::size_t index) const;
    bool announces(unsigned node, std::size_t index) const;
    bool serves(unsigned node, std::size_t index) const;
    bool is_online(unsigned node) const { return at_.now >= nodes_[node].online_at; }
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
        bool is_banned = false;       // a start has failed
        bool is_forgivable = false;   // that was while the ring replaced a network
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
        unsigned nodes_on_ring = 0;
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
    bool is_eligible(unsigned node, std::size_t index) const;

    stage& at_;
    const wiring& wires_;
    const totem& rings_;
    const quorum& votes_;
    pinger pings_;
    fence_device device_{at_};
    by_node<member> nodes_{};
};

}  // namespace diskhb::situations
