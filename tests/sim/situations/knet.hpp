// SPDX-License-Identifier: BSD-3-Clause
// knet's links between the nodes: pings, their timeout with its back-off, and the choice of the
// first link that is up (threads_heartbeat.c of libknet 1.25). The ring is the last link.
#pragma once

#include <functional>

#include "stage.hpp"

namespace diskhb::situations {

class knet {
  public:
    static constexpr unsigned links_most = 3;
    static constexpr time ring_ping_interval = 1s;
    static constexpr time ring_ping_timeout = 4s;

    enum class content { ping, pong, data };
    // Returns whether the packet arrives.
    using carrier = std::function<bool(unsigned from, unsigned to, unsigned link, content what)>;

    // All links begin up, but for one that the owner adds.
    knet(stage& at, carrier carry);

    void start(unsigned node);
    void stop(unsigned node) { started_ &= ~only(node); }
    void step();
    bool send(unsigned from, unsigned to);

    unsigned links() const noexcept { return links_; }
    bool is_up(unsigned from, unsigned to, unsigned link) const {
        return ends_[from][to][link].is_up;
    }

  private:
    struct link_end {
        bool is_up = false;
        unsigned pongs = 0;
        time ping_at{0};
        std::optional<time> answered_at{};
        time lost_at = long_ago;
    };

    bool runs(unsigned node) const { return has(started_, node) && at_.runs(node); }
    bool is_ring(unsigned link) const { return link == at_.the.links.size(); }
    time interval_of(unsigned link) const;
    std::optional<unsigned> best_link(unsigned from, unsigned to) const;
    void follow(unsigned from, unsigned to, unsigned link);

    stage& at_;
    carrier carry_;
    unsigned links_;
    node_set started_;
    by_node<time> phases_{};
    by_node<by_node<std::array<link_end, links_most>>> ends_{};
};

}  // namespace diskhb::situations
