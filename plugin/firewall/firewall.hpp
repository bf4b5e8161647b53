// SPDX-License-Identifier: BSD-3-Clause
// Parses the rules of a firewall, from nftables and from legacy iptables, and follows a
// packet through them. Thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "plugin/firewall/firewall_rule.hpp"

namespace diskhb::daemon {

struct firewall_chain {
    std::string hook;  // "input", "prerouting" ...; empty if only other chains call it
    bool drops_by_default = false;
    std::vector<firewall_rule> rules;
};

struct firewall_outcome {
    std::string chain;  // the chain at a hook that drops the packet; empty if the packet passes
    bool is_by_policy = false;
    bool changes_tracking = false;  // a rule has set a conntrack zone, or turned tracking off
    std::string new_source{};       // see firewall_rule

    bool is_dropped() const { return !chain.empty(); }
};

struct firewall_table {
    std::string program;  // that changes the table: "nft", "iptables-legacy"
    std::string name;
    std::map<std::string, firewall_chain> chains{};

    firewall_outcome follow(const firewall_packet& packet) const;
    // The destination ports in the rules; of a range, the first one.
    std::set<std::uint16_t> ports() const;
    bool is_of_proxmox() const {
        return chains.contains("PVEFW-INPUT") || name.ends_with(" proxmox-firewall");
    }
    bool is_of_ufw() const {
        return chains.contains("ufw-user-input") || chains.contains("ufw6-user-input");
    }
    bool is_of_firewalld() const { return name.ends_with(" firewalld"); }
    // The command that lets `chain` accept all packets with this packet's interface and direction,
    // or only those of one IP protocol, and then for TCP and UDP only to this packet's port. ufw
    // needs a protocol.
    std::string accept_command(const std::string& chain, const firewall_packet& packet,
                               const std::string& protocol = "") const;
    // This table after ufw_copy_command().
    firewall_table with_ufw_copies(const std::string& network, const std::string& ring) const;
};

// Repeats ufw's rules for one interface for another. The copies come last, so they never pass what
// the first interface does not. Empty if a name would need quotes.
std::string ufw_copy_command(const std::string& network, const std::string& ring);

// Gives the zone of `network` these options of firewall-cmd, now and for good. It has no reload,
// which would delete the rules that other programs have added at run time.
std::string firewalld_command(const std::string& network, const std::vector<std::string>& options);

// These parse the output of `nft list ruleset` and of `iptables-save`. Pure functions.
std::vector<firewall_table> parse_nft(const std::string& ruleset);
std::vector<firewall_table> parse_iptables(const std::string& program, const std::string& saved);

struct firewall {
    std::vector<firewall_table> tables;
    std::vector<std::string> problems;  // "PROGRAM: REASON" for each part that cannot be read
};

}  // namespace diskhb::daemon
