// SPDX-License-Identifier: BSD-3-Clause
// Limits the routed packets in flight to a node. All packets from one writer are read in order, so
// a reader that falls behind in a flood would also read Corosync's packets late. No I/O: the caller
// passes the time and the number of unread datagrams. A large one counts as several packets.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <utility>

namespace diskhb::ringd {

class route_window {
  public:
    // How many packets may always be written for the node but not yet acknowledged, and how long a
    // count of these packets is reused: counting costs more than sending a packet. A node
    // acknowledges with every block that it writes: immediately while TCP replies are flowing,
    // otherwise with each beat.
    static constexpr std::uint64_t unread_most = 512;
    static constexpr std::chrono::microseconds look_interval{1000};

    // A node may also have as many unread as it has just read in this time, up to a limit.
    static constexpr std::chrono::milliseconds backlog_most{80};
    static constexpr std::int64_t earned_most = 4096;
    static constexpr std::chrono::milliseconds remembered_for{500};

    // Whether another packet may be sent to the node. `look(node)` returns how many datagrams
    // the node has not read yet. `kept` packets of the window are left to other senders.
    template <class Look>
    bool may_send(std::uint32_t node_id, std::chrono::nanoseconds now, Look&& look,
                  std::uint64_t kept = 0) {
        if (node_id != node_id_) {
            *this = {};
            node_id_ = node_id;
            period_began_ = looked_ = now;
            unread_ = std::forward<Look>(look)(node_id);
        } else if (now - looked_ >= look_interval) {
            looked_ = now;
            take_count(packets_in(std::forward<Look>(look)(node_id)));
        }
        // The present period counts too, since TCP's slow start doubles its flight far sooner.
        const auto earned = std::clamp(read_, earned_, earned_most);
        return unread_ + kept < std::min(unread_most + static_cast<std::uint64_t>(earned), limit_);
    }
    // `look` may call this.
    void limit_to(std::uint64_t packets) { limit_ = packets; }
    void on_sent(std::uint64_t packets = 1) {
        unread_ += packets;
        sent_.push_back({packets, looked_});
        in_sent_ += packets;
    }

  private:
    struct datagram {
        std::uint64_t packets = 0;
        std::chrono::nanoseconds sent_at{0};
    };

    // Takes the unread datagrams for our newest ones; the rest count as one packet each. Ours are
    // forgotten after a time, or a steady backlog of other senders would stand for them for good.
    std::uint64_t packets_in(std::uint64_t datagrams) {
        while (sent_.size() > datagrams ||
               (!sent_.empty() && looked_ - sent_.front().sent_at >= remembered_for)) {
            in_sent_ -= sent_.front().packets;
            sent_.pop_front();
        }
        return in_sent_ + datagrams - sent_.size();
    }

    // A packet that still waits for its write seems read at first, and unread again later.
    void take_count(std::uint64_t unread) {
        read_ += static_cast<std::int64_t>(std::exchange(unread_, unread) - unread);
        if (const auto period = looked_ - period_began_; period >= backlog_most) {
            earned_ = std::clamp<std::int64_t>(std::exchange(read_, 0) * backlog_most / period, 0,
                                               earned_most);
            period_began_ = looked_;
        }
    }

    std::uint32_t node_id_ = 0;
    std::chrono::nanoseconds looked_{0};
    std::chrono::nanoseconds period_began_{0};
    std::uint64_t unread_ = 0;
    std::int64_t read_ = 0;    // in this period
    std::int64_t earned_ = 0;  // in the last one
    std::uint64_t limit_ = UINT64_MAX;
    std::deque<datagram> sent_;  // those that may be unread
    std::uint64_t in_sent_ = 0;  // their packets
};

}  // namespace diskhb::ringd
