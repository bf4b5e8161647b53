// SPDX-License-Identifier: BSD-3-Clause
// All that the sensor knows about one network of this host, and how it finds that out. A pure state
// machine that counts steps of 100 ms; not thread-safe.
#pragma once

#include "plugin/net/network_use.hpp"
#include "plugin/sensor/inquiry.hpp"
#include "plugin/sensor/relay_proof.hpp"

namespace diskhb::ringd {

// A network manager takes addresses and routes away with the carrier, so `fixed`, `routes` and
// `gateways` outlast a fault here. `clients` is what any node sees.
struct network_facts : net::attached_network {
    rules::network_view view{};
    bool works_elsewhere = false;  // its witnesses answer another node
    bool is_in_doubt = false;
    bool is_busy = false;           // it moves over a megabit a second; known only while in doubt
    bool is_shared = false;         // another node is in its subnet
    bool is_lit_elsewhere = false;  // another node has a carrier there
    unsigned silent_for = 0;        // see port_signs
    relay_state relay = relay_state::off;
    bool has_witness = false;
    rules::client_reach reach = rules::client_reach::unknown;  // by this NIC, without the relay
};

class sensed_network {
  public:
    // Without any doubt, a sign of clients is remembered for so long.
    static constexpr unsigned sign_lasts = 600;

    struct moment {
        bool is_calm = true;  // no living node is apart
        bool is_in_doubt = false;
        bool is_asked = true;
        bool has_relay = false;
        bool is_new_doubt = false;
        bool reaches_node = false;    // another node answers the probes on this network
        bool may_be_divided = false;  // a node that is missed there says that it is answered too
        bool misses_qnetd = false;    // which lies behind this network, and answered before
        std::optional<net::ip_address> missed_node{};  // its probes fail on this network
    };
    struct relay_moment {
        bool is_relayed = false;
        relay_state at_best = relay_state::complete;  // by what others know
        std::span<const answer> answers{};            // that have come through the relay
    };

    // `keeps_link`: no interface has the address of this network's link of Corosync any more.
    void take(net::attached_network fresh, bool is_calm, bool keeps_link);
    // What the other nodes say about this network.
    void hear(const std::vector<const rules::network_view*>& told, const net::host_network& host);
    // An ARP answer has shown that this witness is this node, or its guest.
    void ban(const net::ip_address& address);
    void step(const moment& now, std::span<const answer> answers, question_list& questions);
    // Call after step().
    void follow_relay(const relay_moment& now, question_list& questions);

    const network_facts& facts() const noexcept { return facts_; }
    bool is_witness(const net::ip_address& address) const;

  private:
    struct ban_record {
        bool is_ours = false;  // so the others must be told
        unsigned steps_left = 0;
    };

    void keep_settings(net::attached_network& fresh) const;
    bool has_lost_settings() const;
    bool has_policy_routing() const;
    std::vector<net::ip_address> witnesses_of_relay() const;
    bool can_ask(const net::ip_address& address) const;
    rules::network_state state() const;
    void ask_witnesses(const moment& now, bool is_watched, std::span<const answer> answers,
                       question_list& questions);
    void follow_filter(const moment& now, std::span<const answer> answers,
                       question_list& questions);
    rules::client_reach reach(const moment& now) const;
    void write_view();

    network_facts facts_;
    net::attached_network seen_;  // by the last reading alone
    std::string own_reason_;
    unsigned sign_left_ = 0;
    bool is_faulty_ = false;
    unsigned compares_for_ = 0;  // steps for which the hosts are asked beside the gateway
    unsigned missed_for_ = 0;
    unsigned pings_passed_ = 0;  // to a node whose probes do not
    bool has_worked_ = false;    // until the doubt began, so that a silence is news
    std::vector<rules::told_witness> told_;
    std::map<net::ip_address, ban_record> bans_;
    inquiry gateways_{inquiry::role::gateways};
    inquiry hosts_{inquiry::role::hosts};
    relay_proof proof_;
};

}  // namespace diskhb::ringd
