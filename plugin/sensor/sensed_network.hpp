// SPDX-License-Identifier: BSD-3-Clause
// All that the sensor knows about one network of this host, and how it finds that out. A pure state
// machine that counts steps of 100 ms; not thread-safe.
#pragma once

#include "plugin/net/network_use.hpp"
#include "plugin/sensor/inquiry.hpp"
#include "plugin/sensor/node_hearing.hpp"
#include "plugin/sensor/own_network.hpp"
#include "plugin/sensor/relay_proof.hpp"

namespace diskhb::sensor {

// A network manager takes addresses and routes away with the carrier, so `fixed`, `routes` and
// `gateways` outlast a fault here. `clients` is what any node sees.
struct network_facts : net::attached_network {
    notes::network_view view{};
    bool works_elsewhere = false;  // its witnesses answer another node
    bool is_in_doubt = false;
    bool is_busy = false;           // it moves over a megabit a second; known only while in doubt
    bool is_shared = false;         // another node is in its subnet
    bool is_lit_elsewhere = false;  // another node has a carrier there
    unsigned silent_for = 0;        // see port_signs
    relay_state relay = relay_state::off;
    bool has_witness = false;
    std::optional<net::ip_address> stranger{};  // a host that is no node, and was once seen there
    network_contact contact{};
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
        std::vector<missed_node> missed{};  // must be heard, if the network may have clients
    };
    struct relay_moment {
        bool is_relayed = false;
        relay_state at_best = relay_state::complete;  // by what others know
        std::span<const answer> answers{};            // that have come through the relay
    };

    // `keeps_link`: no interface has the address of this network's link of Corosync any more.
    void take(net::attached_network fresh, bool is_calm, bool keeps_link);
    // What an earlier diskhbd has seen.
    void remember(const net::ip_address& stranger) { facts_.stranger = stranger; }
    // With `client_networks`, the owner's word replaces all guesses.
    void set_named(std::optional<bool> is_named) { is_named_ = is_named; }
    // What the other nodes say about this network.
    void hear(const std::vector<const notes::network_view*>& told, const net::host_network& host);
    // An ARP answer has shown that this witness is this node, or its guest.
    void ban(const net::ip_address& address);
    void step(const moment& now, std::span<const answer> answers, question_list& questions);
    // Call after step().
    void follow_relay(const relay_moment& now, question_list& questions);

    const network_facts& facts() const noexcept { return facts_; }
    bool is_witness(const net::ip_address& address) const;
    bool has_gateway() const noexcept { return !gateways_.is_empty(); }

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
    notes::network_state state() const;
    void ask_witnesses(const moment& now, bool is_watched, std::span<const answer> answers,
                       question_list& questions);
    void follow_clients(bool is_calm);
    void hear_nodes(const moment& now, std::span<const answer> answers, question_list& questions);
    void write_view();

    network_facts facts_;
    net::attached_network seen_;                      // by the last reading alone
    net::client_sign sign_ = net::client_sign::none;  // it outlasts seen_.clients
    std::string sign_reason_;
    std::string own_reason_;
    std::optional<bool> is_named_;
    unsigned sign_left_ = 0;
    bool is_faulty_ = false;
    bool has_worked_ = false;      // until the doubt began, so that a silence is news
    bool hears_stranger_ = false;  // since the witnesses fell silent
    std::vector<notes::told_witness> told_;
    std::map<net::ip_address, ban_record> bans_;
    inquiry gateways_{inquiry::role::gateways};
    inquiry hosts_{inquiry::role::hosts};
    node_hearing hearing_;
    relay_proof proof_;
};

}  // namespace diskhb::sensor
