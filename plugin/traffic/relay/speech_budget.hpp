// SPDX-License-Identifier: BSD-3-Clause
// Limits ARP and neighbour discovery: a switch that inspects ARP disables a port that sends too
// much of it. No I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>

#include "plugin/net/neighbour_packet.hpp"

namespace diskhb::ringd {

class speech_budget {
  public:
    static constexpr std::size_t arp_most = 4;  // in any second
    static constexpr std::size_t discovery_most = 40;
    // What can wait leaves half of the budget to the rest.
    enum class urgency { at_once, later };

    void limit_arp(std::size_t packets) noexcept { arp_limit_ = packets; }

    // Returns false if the message must wait.
    bool say(const net::neighbour_message& message, urgency how, std::chrono::nanoseconds now) {
        const bool is_arp = message.speaker.address.family == net::ip_family::v4;
        auto& times = is_arp ? arp_ : discovery_;
        while (!times.empty() && now - times.front() > std::chrono::seconds(1)) {
            times.pop_front();
        }
        const std::size_t limit = is_arp ? arp_limit_ : discovery_most;
        if (times.size() >= (how == urgency::at_once ? limit : (limit + 1) / 2)) {
            return false;
        }
        times.push_back(now);
        said_.push_back(message);
        return true;
    }
    std::vector<net::neighbour_message> take_messages() { return std::exchange(said_, {}); }

  private:
    std::size_t arp_limit_ = arp_most;
    std::deque<std::chrono::nanoseconds> arp_;
    std::deque<std::chrono::nanoseconds> discovery_;
    std::vector<net::neighbour_message> said_;
};

}  // namespace diskhb::ringd
