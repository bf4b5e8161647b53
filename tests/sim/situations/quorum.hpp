// SPDX-License-Identifier: BSD-3-Clause
// The votes of each node: a majority, two_node with wait_for_all, and the one vote of an arbiter.
// That is qnetd with ffsplit, or the quorum disk as a tie-breaker, whose lease tests/sim/quorum
// simulates. While a node waits for its arbiter, Corosync is in its sync phase.
#pragma once

#include "totem.hpp"

namespace diskhb::situations {

class quorum {
  public:
    struct moment {
        node_set reach_arbiter = 0;
        node_set take_over = 0;  // their diskhbd claims a tie
    };

    quorum(stage& at, const totem& rings);

    void start(unsigned node) { nodes_[node] = {}; }
    void step(const moment& now);

    bool has_arbiter() const { return kind_ != cluster_kind::plain; }
    unsigned needed() const { return is_two_node() ? 1 : at_.the.nodes / 2 + 1; }
    bool has_device_vote(unsigned node) const { return nodes_[node].has_vote; }
    bool is_quorate(unsigned node) const { return nodes_[node].is_quorate; }
    bool is_syncing(unsigned node) const { return nodes_[node].synced < rings_.formed_at(node); }

  private:
    struct voter {
        bool is_quorate = false;
        bool has_vote = false;
        bool has_seen_all = false;
        time synced = long_ago;  // when the ring was formed for which it has an answer
        time heard_at = long_ago;
    };

    bool is_two_node() const { return at_.the.nodes == 2 && !has_arbiter(); }
    bool is_known(unsigned node) const;
    void follow_arbiter(const moment& now);
    node_set winner(node_set known, node_set take_over) const;

    stage& at_;
    const totem& rings_;
    cluster_kind kind_;
    by_node<voter> nodes_{};
};

}  // namespace diskhb::situations
