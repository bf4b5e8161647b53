// SPDX-License-Identifier: BSD-3-Clause
// Limits the routed packets in flight to a node. All packets from one writer are read in order, so
// a reader that falls behind in a flood would also read Corosync's packets late. No I/O: the caller
// passes the time and the number of unread packets. Used on the TUN reader's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

namespace diskhb::ringd {

class route_window {
  public:
    // The maximum number of packets written for the node but not yet acknowledged, and how long a
    // count of these packets is reused: counting costs more than sending a packet. A node
    // acknowledges with every block that it writes: immediately while TCP replies are flowing,
    // otherwise with each beat.
    static constexpr std::uint64_t unread_most = 512;
    static constexpr std::chrono::microseconds look_interval{1000};

    // Whether another packet may be sent to the node. `look(node)` returns how many packets the
    // node has not read yet.
    template <class Look>
    bool may_send(std::uint32_t node_id, std::chrono::nanoseconds now, Look&& look) {
        if (node_id != node_id_ || now - looked_ >= look_interval) {
            node_id_ = node_id;
            looked_ = now;
            unread_ = std::forward<Look>(look)(node_id);
        }
        return unread_ < unread_most;
    }
    void on_sent() { ++unread_; }

  private:
    std::uint32_t node_id_ = 0;
    std::chrono::nanoseconds looked_{0};
    std::uint64_t unread_ = 0;
};

}  // namespace diskhb::ringd
