// SPDX-License-Identifier: BSD-3-Clause
// What the sensor asks other hosts, and what they answer. No I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "plugin/net/netlink.hpp"

namespace diskhb::sensor {

// `arp` is also neighbour discovery. A frame goes to all, and another node's frame is its answer.
// `overheard` is ARP that another host sends unasked. It shows only one direction.
enum class question_kind { arp, ping, relayed_ping, frame, overheard };

struct question {
    question_kind kind = question_kind::arp;
    int interface_index = 0;
    net::ip_address address;
    bool is_routed = false;                   // the address lies behind a gateway
    std::optional<net::ip_address> sender{};  // if routed or relayed; unset: any
    std::uint32_t token = 0;                  // the reply to a ping repeats it; or a call sign
};

struct answer {
    question_kind kind = question_kind::arp;
    int interface_index = 0;
    net::ip_address address;
    std::uint32_t token = 0;
    net::mac_address mac{};  // only in ARP
};

// The questions of one step. A switch may shut a port down for more than ten ARP packets a second.
class question_list {
  public:
    static constexpr unsigned steps_per_arp = 4;
    static constexpr std::size_t arp_at_once = 3;

    void begin_step() {
        ++steps_;
        std::erase_if(asked_at_,
                      [&](const auto& each) { return steps_ - each.second >= steps_per_arp; });
        std::erase_if(waiting_, [&](const auto& each) { return steps_ - each.second > 1; });
    }
    // Returns whether the host is being asked. If not, it keeps its place while this is repeated.
    bool ask_by_arp(int interface_index, const net::ip_address& address) {
        const host whom{interface_index, address};
        if (asked_at_.contains(whom)) {
            return true;
        }
        auto place = std::ranges::find(waiting_, whom, &wish::first);
        place = place == waiting_.end() ? waiting_.insert(place, {whom, 0}) : place;
        place->second = steps_;
        const auto ahead = static_cast<std::size_t>(place - waiting_.begin());
        if (address.family == net::ip_family::v4 && hosts_asked_by_arp() + ahead >= arp_at_once) {
            return false;
        }
        waiting_.erase(place);
        asked_at_[whom] = steps_;
        add({question_kind::arp, interface_index, address});
        return true;
    }
    void add(const question& one) { open_.push_back(one); }
    std::vector<question> take() { return std::exchange(open_, {}); }

    std::size_t hosts_asked_by_arp() const {
        return static_cast<std::size_t>(
            std::ranges::count(asked_at_, net::ip_family::v4,
                               [](const auto& each) { return each.first.second.family; }));
    }

  private:
    using host = std::pair<int, net::ip_address>;
    using wish = std::pair<host, unsigned>;

    std::vector<question> open_;
    std::map<host, unsigned> asked_at_;
    std::vector<wish> waiting_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::sensor
