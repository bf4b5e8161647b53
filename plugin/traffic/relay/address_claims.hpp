// SPDX-License-Identifier: BSD-3-Clause
// Decides for which addresses one port speaks: those of a node that has lost its own port, and this
// node's own when it takes them back (doc/design/traffic.md). A pure state machine; not
// thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>

#include "plugin/net/neighbour_packet.hpp"
#include "plugin/net/probe_senders.hpp"
#include "plugin/traffic/relay/relay_policy.hpp"

namespace diskhb::traffic {

// Limits ARP and neighbour discovery: a switch that inspects ARP disables a port that sends too
// much of it. No I/O; not thread-safe.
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

struct port_surroundings {
    net::mac_address mac{};
    std::vector<net::ip_address> addresses{};  // of the port
    std::set<net::ip_address> reserved{};      // all of this host's, and its gateways
    std::set<net::mac_address> node_macs{};
    relay_filter filter{};
    int index = 0;
    net::probe_senders senders{};
    std::vector<net::station> gateways{};  // as the kernel knows them
    std::uint32_t mtu_bytes = 0;

    net::neighbour_message question_for(const net::ip_address& address) const;
};

class address_claims {
  public:
    using time = std::chrono::nanoseconds;
    // Some routers ignore announcements. Their packets are passed on until none has come for this.
    static constexpr std::chrono::minutes linger{5};

    // Both must outlive this object, and may change.
    address_claims(const port_surroundings& port, speech_budget& budget)
        : port_(port), budget_(budget) {}

    // A request replaces all that this node has asked for before.
    void take(std::uint32_t node_id, const relay_message& request, time now);
    void announce_own(const std::vector<net::ip_address>& addresses, time now);
    void hear(const net::neighbour_message& message, time now);
    void step(time now);
    // The next step hands all addresses back.
    void expire(time now);

    // Where a packet for this address goes; neither is set if it is dropped.
    struct way {
        std::uint32_t node_id = 0;
        std::optional<net::mac_address> stray_to{};
    };
    way way_to(const net::ip_address& address, const net::mac_address& from, time now);
    bool may_send(std::uint32_t node_id, const net::ip_address& source, time now) const;

    std::map<std::uint32_t, std::vector<net::ip_address>> claimed(time now) const;
    // Those of this node's addresses for which another node has asked in vain.
    std::vector<net::ip_address> asked_by_nodes(std::uint32_t node_id) const;
    std::set<net::ip_address> taken() const;  // packets may come for these
    bool is_idle() const noexcept { return claims_.empty(); }

  private:
    enum class phase { unchecked, checking, claimed, released };
    struct claim {
        std::uint32_t node_id = 0;  // 0: this node
        net::mac_address owner{};
        net::mac_address holder{};  // who has spoken for the address last
        phase state = phase::unchecked;
        time until{0};
        time due{0};
        time used_at{0};
        unsigned announced = 0;
        bool was_claimed = false;  // when the requests stopped
        bool is_asked_by_node = false;
        bool has_crowd = false;  // hosts have asked, and wait for one announcement to all
        time crowd_due{0};

        bool is_wanted(time now) const noexcept { return state != phase::released && now < until; }
        bool is_relayed(time now) const noexcept {
            return node_id != 0 && is_wanted(now) && holder == owner;
        }
    };

    void begin(const net::ip_address& address, claim fresh);
    void follow_speaker(const net::station& speaker, time now);
    void answer(const net::station& asker, const net::ip_address& address, time now);
    void answer_crowd(const net::ip_address& address, claim& each, time now);
    void advance(const net::ip_address& address, claim& each, time now);
    bool is_over(const net::ip_address& address, const claim& each, time now) const;

    const port_surroundings& port_;
    speech_budget& budget_;
    std::map<net::ip_address, claim> claims_;
    std::map<std::pair<net::mac_address, net::ip_address>, time> asked_at_;
};

}  // namespace diskhb::traffic
