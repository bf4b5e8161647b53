// SPDX-License-Identifier: BSD-3-Clause
// Decides for which addresses one port speaks: those of a node that has lost its own port, and this
// node's own when it takes them back (doc/design/path-choice.md). A pure state machine; not
// thread-safe.
#pragma once

#include <map>

#include "plugin/net/probe_senders.hpp"
#include "plugin/traffic/relay/relay_policy.hpp"
#include "plugin/traffic/relay/speech_budget.hpp"

namespace diskhb::ringd {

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

}  // namespace diskhb::ringd
