// SPDX-License-Identifier: BSD-3-Clause
// Reads the rules of this host's firewall, from nftables and from legacy iptables. A rule is only a
// list of words, so a judgement of the rules is a guess. Thread-safe.
#pragma once

#include <initializer_list>
#include <string>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::daemon {

// A rule, or the policy of a chain.
struct firewall_rule {
    std::string chain;
    std::vector<std::string> words;  // at least one; without punctuation, counters and comments

    bool has_word(std::initializer_list<const char*> wanted) const;  // any of them
    bool names(const std::string& interface) const;                  // also by a pattern
    bool is_drop() const { return has_word({"drop", "reject", "DROP", "REJECT"}); }
    bool is_policy() const {
        return has_word({"hook"}) || words[0] == "ACCEPT" || words[0] == "DROP";
    }
    bool is_negated() const { return has_word({"!", "!="}); }
    bool tests_input_interface() const;
    bool tests_output_interface() const;
    // The words from the first condition on protocol, port or connection state on, without those
    // that name `interface`. Empty if the rule has no such condition.
    std::vector<std::string> service(const std::string& interface) const;
};

enum class packet_direction { incoming, outgoing, forwarded };

// The rules of one table that packets of one direction can meet, also in called chains.
struct firewall_table {
    std::string program;  // that changes the table: "nft", "iptables-legacy"
    std::string name;
    packet_direction direction = packet_direction::incoming;
    std::string base_chain{};  // a filter at the hook input or output; may be empty
    std::vector<firewall_rule> rules{};

    bool is_outgoing() const { return direction == packet_direction::outgoing; }
    bool is_forwarded() const { return direction == packet_direction::forwarded; }
    bool sees(net::ip_family family) const;
    bool is_of_firewalld() const { return name.ends_with(" firewalld"); }
    // The command that accepts all packets on an interface, or those of one IP protocol. Empty
    // without a base chain.
    std::string accept_command(const std::string& interface,
                               const std::string& protocol = "") const;
};

// These parse the output of `nft list ruleset` and of `iptables-save`. Pure functions.
std::vector<firewall_table> parse_nft(const std::string& ruleset);
std::vector<firewall_table> parse_iptables(const std::string& program, const std::string& saved);

struct firewall {
    std::vector<firewall_table> tables;
    std::vector<std::string> problems;  // "PROGRAM: REASON" for each part that cannot be read
};
// Runs nft(8) and iptables-save(8), for at most 2 s.
firewall read_firewall();

}  // namespace diskhb::daemon
