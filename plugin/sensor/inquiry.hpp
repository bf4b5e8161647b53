// SPDX-License-Identifier: BSD-3-Clause
// Asks witnesses of which one must answer (doc/design/path-choice.md, "Witnesses"). A pure state
// machine that counts steps of 100 ms, so a node that stalls does not blame its network. Not
// thread-safe.
#pragma once

#include <bitset>

#include "plugin/notes/network_view.hpp"
#include "plugin/sensor/question.hpp"

namespace diskhb::sensor {

class inquiry {
  public:
    static constexpr unsigned steps_per_ping = 2;
    static constexpr unsigned steps_per_idle_question = 150;
    // Without any doubt, so long a silence that no other node contradicts is the witness's own.
    static constexpr unsigned forget_after = 600;
    // An answered ping shows for so long that no firewall is in the way.
    static constexpr unsigned ping_lasts = 50;

    enum class role {
        gateways,  // their silence counts even if they have never answered
        hosts,
        next_hop,  // is asked only by ARP
    };
    struct moment {
        int interface_index = 0;
        bool has_carrier = true;
        bool is_in_doubt = false;
        unsigned idle_steps = steps_per_idle_question;  // between two questions without doubt
        bool is_new_doubt = false;  // a further node is missed, so earlier answers may be outdated
        bool spares_pings = false;  // ARP asks the witness itself, and not only its next hop
    };

    explicit inquiry(role kind) : role_(kind) {}

    // `listed`: by this host. `told`: by other nodes. With `keeps`, as during a fault, no witness
    // is forgotten.
    void take(const std::vector<net::ip_address>& listed,
              const std::vector<notes::told_witness>& told, bool keeps);
    // The only witness, which is pinged while its next hop is asked by ARP.
    void aim_at(const net::ip_address& address, const net::ip_address& hop);
    void drop(const net::ip_address& address);
    bool has(const net::ip_address& address) const;

    void step(const moment& now, std::span<const answer> answers, question_list& questions);
    // In place of step(), while no answer is needed.
    void rest();

    // Never `without_gateway` or `no_carrier`.
    notes::network_state state() const noexcept;
    bool is_overdue() const noexcept { return verdict_ != notes::network_state::answers; }
    // Whether the questions since the doubt began are answered, and with little loss.
    bool answers_since_doubt() const noexcept;
    // Whether a silence would mean anything.
    bool has_witness() const noexcept;
    std::uint8_t answered_percent() const noexcept;
    bool is_empty() const noexcept { return witnesses_.empty(); }
    // All, those that have answered pings first.
    std::vector<net::ip_address> addresses() const;
    bool has_proof(notes::witness_proof least) const;
    bool answers_pings_elsewhere() const;
    // The one that answers, or else the first.
    std::optional<notes::told_witness> to_tell() const;

  private:
    struct witness {
        net::ip_address address;
        net::ip_address hop = address;
        notes::witness_proof proof = notes::witness_proof::none;
        notes::witness_proof told = notes::witness_proof::none;
        bool is_listed = false;
        unsigned ignored_pings = 0;  // although it has answered ARP
    };
    // For how many steps a question has been open.
    struct silence {
        unsigned steps = 0;
        bool had_answer = false;  // since the doubt began; one that is lost then changes nothing

        void step(bool has_answer, bool is_asked) noexcept;
        bool is_overdue() const noexcept { return steps > (had_answer ? 5 : 2); }
        bool is_total() const noexcept { return steps >= (had_answer ? 16 : 6); }
    };

    bool needs_pings(const moment& now) const;
    std::size_t answered() const noexcept;
    bool hear(const moment& now, std::span<const answer> answers, bool& has_ping);
    void judge(const moment& now, bool has_any, bool has_ping);
    void age(const moment& now);
    void ask(const moment& now, question_list& questions);
    std::vector<witness>::iterator next_to_ask();
    void ping(const moment& now, const witness& whom, question_list& questions);
    void count_question();

    role role_;
    std::vector<witness> witnesses_;  // the one that is asked comes first
    notes::network_state verdict_ = notes::network_state::unknown;
    silence of_clients_;  // no answer of the kind that counts
    silence of_link_;     // none at all
    bool was_in_doubt_ = false;
    bool is_arp_open_ = false;
    unsigned open_for_ = 0;  // steps for which the last question still counts as asked
    unsigned since_arp_ = steps_per_idle_question;
    unsigned since_ping_ = steps_per_idle_question;
    unsigned pings_spared_for_ = 0;
    unsigned calm_for_ = 0;
    unsigned failed_for_ = 0;
    std::bitset<20> answered_;
    unsigned counted_ = 0;
    std::optional<bool> was_answered_;  // the last question that counts
};

}  // namespace diskhb::sensor
