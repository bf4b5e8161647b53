// SPDX-License-Identifier: BSD-3-Clause
// Corosync's membership: an idle token, its timeout, the exchange of join messages until there is
// consensus, and a few rotations that form the new ring (exec/totemsrp.c of Corosync 3.1.7).
#pragma once

#include "knet.hpp"

namespace diskhb::situations {

class totem {
  public:
    // All nodes begin as members of one ring.
    totem(stage& at, knet& links);

    void start(unsigned node);
    // With `says_so`, the others need no timeout.
    void stop(unsigned node, bool says_so);
    void step();

    bool is_started(unsigned node) const { return nodes_[node].state != phase::off; }
    // These two stay while the next ring is being formed.
    node_set members(unsigned node) const { return nodes_[node].members; }
    time formed_at(unsigned node) const { return nodes_[node].formed_at; }
    // Whether a message of this node would reach all of its members now.
    bool delivers(unsigned node) const;
    // Whether the token would go round. An idle one shows a cut only at its next hop.
    bool passes_token(unsigned node) const;

  private:
    enum class phase { off, gather, commit, operational };
    struct token {
        unsigned hops = 0;  // since the ring began to form
        time send_at{0};
        unsigned tries = 0;
    };
    struct processor {
        phase state = phase::off;
        node_set members = 0;
        time formed_at = long_ago;
        unsigned ring = 0;
        node_set known = 0;
        node_set failed = 0;
        node_set agreed = 0;
        time deadline{0};  // for the token, or for consensus
        std::optional<token> held{};

        node_set alive() const { return known & ~failed; }
        bool has_consensus() const { return (alive() & ~agreed) == 0; }
    };

    bool runs(unsigned node) const { return is_started(node) && at_.runs(node); }
    time retransmit() const { return at_.the.token * 10 / 42; }
    time hold() const { return retransmit() * 4 / 5 - 10ms; }
    void follow_deadline(unsigned node);
    void gather(unsigned node);
    void look_for_others(unsigned node);
    void send_join(unsigned from);
    void take_join(unsigned node, unsigned from);
    void commit(unsigned node, unsigned ring);
    void install(unsigned node);
    void pass_token(unsigned from);

    stage& at_;
    knet& links_;
    by_node<processor> nodes_{};
    unsigned rings_ = 1;
    bool has_news_ = false;  // a node has changed what its join message says
};

}  // namespace diskhb::situations
