// SPDX-License-Identifier: BSD-3-Clause
// Whether clients reach one NIC's addresses through the relay: a witness must answer a ping from
// each of them that goes only that way (doc/design/traffic.md, "The relay"). A pure state
// machine that counts steps of 100 ms; not thread-safe.
#pragma once

#include <bitset>
#include <deque>
#include <span>

#include "plugin/sensor/question.hpp"

namespace diskhb::sensor {

// From `overloaded` on, witnesses answer. Services stay only with `complete`.
enum class relay_state {
    off,
    no_witness,
    unanswered,
    overloaded,
    withdrawn,  // an address or a gateway's route from before the fault is gone
    guests,
    forwards,
    policy_routing,
    bound_server,
    smaller_mtu,  // of the neighbour
    node_is_client,
    other_network,  // has failed too, and is left out
    complete,
};
constexpr bool is_proven(relay_state state) noexcept { return state >= relay_state::overloaded; }

class relay_proof {
  public:
    // An answer that takes longer counts as lost.
    static constexpr unsigned patience = 10;

    struct moment {
        int interface_index = 0;
        std::vector<net::ip_address> addresses;
        std::vector<net::ip_address> witnesses;  // the most likely to answer first
    };

    // Returns `no_witness`, `unanswered`, `overloaded` or `complete`.
    relay_state step(const moment& now, std::span<const answer> answers, question_list& questions);

  private:
    struct own_address {
        std::optional<std::uint32_t> answered_at{};
        std::uint32_t asked_at = 0;
        std::optional<net::ip_address> witness{};  // has answered last
        unsigned turn = 0;
    };
    struct probe {
        std::uint32_t token = 0;
        std::uint32_t sent_at = 0;
        net::ip_address sender;
        net::ip_address witness;
        bool is_sample = false;  // for the loss
        bool is_answered = false;
    };

    void follow_addresses(const std::vector<net::ip_address>& present);
    void hear(const moment& now, std::span<const answer> answers);
    void ask(const moment& now, question_list& questions);
    std::optional<net::ip_address> witness_for(const net::ip_address& sender, const moment& now);
    std::uint32_t interval() const noexcept;
    bool is_fresh(const own_address& one) const noexcept;

    std::map<net::ip_address, own_address> addresses_;
    std::deque<probe> open_;
    std::bitset<40> lost_;  // of the last samples, which span 8 s
    std::uint32_t steps_ = 100;
    std::uint32_t sampled_at_ = 0;
    std::uint32_t tokens_ = 0;
    bool is_answered_ = false;  // for all addresses, in the last step
};

}  // namespace diskhb::sensor
