// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/firewall.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <cstdlib>
#include <iterator>
#include <sstream>

#include "plugin/host/programs.hpp"
#include "plugin/net/interface_name.hpp"

namespace diskhb::daemon {

namespace {

constexpr int jumps_max = 16;  // NFT_JUMP_STACK_SIZE
// A larger set is probably a blocklist, and would make each check slow. It counts as unknown.
constexpr std::size_t set_bytes_max = 8192;

bool is_on_the_way(const std::string& hook, packet_direction direction) {
    if (direction == packet_direction::forwarded) {
        return hook == "forward";
    }
    return direction == packet_direction::incoming ? hook == "prerouting" || hook == "input"
                                                   : hook == "output" || hook == "postrouting";
}

struct chain_walk {
    const firewall_table& table;
    const firewall_packet& packet;
    bool changes_tracking = false;
    std::string new_source{};

    // Returns accept, drop, or none. Targets of iptables like LOG are not chains.
    rule_action enter(const std::string& name, int jumps) {
        using enum rule_action;
        const auto chain = table.chains.find(name);
        if (chain == table.chains.end() || jumps > jumps_max) {
            return none;
        }
        for (const auto& rule : chain->second.rules) {
            if (!rule.matches(packet)) {
                continue;
            }
            changes_tracking |= rule.changes_tracking;
            new_source = new_source.empty() ? rule.new_source : new_source;
            const auto action = rule.target.empty() ? rule.action : enter(rule.target, jumps + 1);
            if (action != none || rule.action == go_to) {
                return action == leave ? none : action;
            }
        }
        return none;
    }
};

// nft lists the sets and maps of a table before its chains.
class nft_parser {
  public:
    void add_line(std::vector<std::string> words) {
        const auto begins = [&](const char* first) {
            return words.size() >= 3 && words[0] == first;
        };
        if (begins("table")) {
            tables.push_back({"nft", words[1] + " " + words[2]});
            open_.clear();
            is_dormant_ = false;
            sets_.clear();
        } else if (begins("chain") && !tables.empty()) {
            open_ = {&tables.back().chains[words[1]]};
        } else if (!open_.empty()) {
            add_to_chain(std::move(words));
        } else if (words.size() == 2 && words[1].starts_with("dormant")) {
            is_dormant_ = true;
        } else if (begins("set") || begins("map")) {
            set_ = "@" + words[1];
        } else if (begins("elements") && words[2].size() <= set_bytes_max) {
            sets_[set_] = words[2];
        }
    }

    std::vector<firewall_table> tables;

  private:
    void add_to_chain(std::vector<std::string> words) {
        auto& chain = *open_.back();
        if (words.size() == 1 && words[0] == "}") {
            open_.pop_back();
            return;
        }
        if (!words.empty() && words.back() == "{") {  // a jump to a chain without a name
            words.back() += std::to_string(tables.back().chains.size());
            open_.push_back(&tables.back().chains[words.back()]);
        }
        if (words.size() >= 4 && words[0] == "type" && words[2] == "hook") {
            chain.hook = is_dormant_ ? "" : words[3];
            chain.drops_by_default = words.back() == "drop";
            return;
        }
        for (auto& word : words) {
            if (const auto set = sets_.find(word); set != sets_.end()) {
                word = set->second;
            }
        }
        std::ranges::move(parse_firewall_rules(words), std::back_inserter(chain.rules));
    }

    std::vector<firewall_chain*> open_;  // chains whose closing brace has not come yet
    bool is_dormant_ = false;
    std::string set_;
    std::map<std::string, std::string> sets_;
};

}  // namespace

firewall_outcome firewall_table::follow(const firewall_packet& packet) const {
    const bool is_ipv6 = (program == "nft" ? name : program).starts_with("ip6");
    if (!name.starts_with("inet ") && is_ipv6 != (packet.family == net::ip_family::v6)) {
        return {};
    }
    chain_walk walk{*this, packet};
    for (const auto& [chain_name, chain] : chains) {
        if (!is_on_the_way(chain.hook, packet.direction)) {
            continue;
        }
        const auto action = walk.enter(chain_name, 0);
        if (action == rule_action::drop ||
            (action == rule_action::none && chain.drops_by_default)) {
            return {chain_name, action == rule_action::none, walk.changes_tracking};
        }
    }
    return {"", false, walk.changes_tracking, walk.new_source};
}

std::set<std::uint16_t> firewall_table::ports() const {
    std::set<std::uint16_t> found;
    const auto number = [](const std::string& value) {
        return static_cast<std::uint16_t>(std::strtoul(value.c_str(), nullptr, 10));
    };
    for (const auto& chain : chains) {
        for (const auto& rule : chain.second.rules) {
            const auto test =
                std::ranges::find(rule.conditions, packet_field::port, &firewall_condition::field);
            if (test != rule.conditions.end()) {
                std::ranges::transform(test->values, std::inserter(found, found.end()), number);
            }
        }
    }
    found.erase(0);
    return found;
}

std::string firewall_table::accept_command(const std::string& chain, const firewall_packet& packet,
                                           const std::string& protocol) const {
    const bool is_outgoing = packet.is_outgoing();
    const bool has_port = protocol == "tcp" || protocol == "udp";
    if (!net::is_plain_name(packet.interface)) {
        return "write that rule by hand, since the name of the interface needs quotes";
    }
    if (is_of_proxmox()) {
        return fmt::format(
            "add \"{} ACCEPT -i {}{}\" under [RULES] in /etc/pve/firewall/cluster.fw",
            is_outgoing ? "OUT" : "IN", packet.interface,
            protocol.empty() ? "" : fmt::format(" -p {} -dport {}", protocol, packet.port));
    }
    if (is_of_ufw() && has_port) {
        return fmt::format("ufw prepend allow {} on {} to any port {} proto {}",
                           is_outgoing ? "out" : "in", packet.interface, packet.port, protocol);
    }
    // The command ufw knows no SCTP, and its reload drops all packets for a moment.
    if (is_of_ufw()) {
        return fmt::format(
            "add \"-A ufw{0}-before-{1} {2} -p {3} --dport {4} -j ACCEPT\" before COMMIT in "
            "/etc/ufw/before{0}.rules, and run ip{0}tables -A ufw{0}-before-{1} {2} -p {3} "
            "--dport {4} -j ACCEPT",
            packet.family == net::ip_family::v6 ? "6" : "", is_outgoing ? "output -o" : "input -i",
            packet.interface, protocol, packet.port);
    }
    const auto only = [&](const char* protocol_word, const char* port_word) {
        return (protocol.empty() ? "" : protocol_word + protocol) +
               (has_port ? port_word + std::to_string(packet.port) : "");
    };
    // Chains in capitals are those of iptables-nft, which cannot read all rules that nft adds.
    const bool is_of_iptables = name.starts_with("ip") && (chain == "INPUT" || chain == "OUTPUT");
    if (program == "nft" && !is_of_iptables) {
        return fmt::format("nft insert rule {} {} {} {}{} accept", name, chain,
                           is_outgoing ? "oifname" : "iifname", packet.interface,
                           only(" meta l4proto ", " th dport "));
    }
    const auto table = name.substr(name.find(' ') + 1);
    return fmt::format("{}{} -I {} {} {}{} -j ACCEPT",
                       is_of_iptables ? name.substr(0, name.find(' ')) + "tables" : program,
                       table == "filter" ? "" : " -t " + table, chain, is_outgoing ? "-o" : "-i",
                       packet.interface, only(" -p ", " --dport "));
}

firewall_table firewall_table::with_ufw_copies(const std::string& network,
                                               const std::string& ring) const {
    const auto names_network = [&](const firewall_condition& each) {
        return (each.field == packet_field::input_interface ||
                each.field == packet_field::output_interface) &&
               each.values == std::vector{network};
    };
    auto copy = *this;
    for (const auto& [chain_name, chain] : chains) {
        if (!chain_name.ends_with("-user-input") && !chain_name.ends_with("-user-output")) {
            continue;
        }
        for (firewall_rule rule : chain.rules) {
            if (const auto test = std::ranges::find_if(rule.conditions, names_network);
                test != rule.conditions.end()) {
                test->values = {ring};
                copy.chains[chain_name].rules.push_back(std::move(rule));
            }
        }
    }
    return copy;
}

// The lines are such as "ufw allow in on eth0 to any port 22". Those with "route" stay out.
std::string ufw_copy_command(const std::string& network, const std::string& ring) {
    if (!net::is_plain_name(network) || !net::is_plain_name(ring)) {
        return {};
    }
    return fmt::format(
        R"(ufw show added | awk '$4 == "on" && $5 == "{}" {{ $5 = "{}"; print }}' | sh -e)",
        network, ring);
}

std::string firewalld_command(const std::string& network, const std::vector<std::string>& options) {
    return fmt::format(
        "zone=$(firewall-cmd --get-zone-of-interface={0} || firewall-cmd --get-default-zone) && "
        "firewall-cmd --zone=\"$zone\" {1} && firewall-cmd --permanent --zone=\"$zone\" {1}",
        command_line({network}), command_line(options));
}

std::vector<firewall_table> parse_nft(const std::string& ruleset) {
    nft_parser parser;
    std::istringstream lines(ruleset);
    for (std::string line; std::getline(lines, line);) {
        for (std::string more; line.ends_with(',') && std::getline(lines >> std::ws, more);) {
            line += more;  // the elements of a set
        }
        parser.add_line(firewall_words(line));
    }
    // diskhbd's tables take only what diskhbd itself handles.
    std::erase_if(parser.tables, [](const auto& table) {
        return table.name == "inet diskhb_tap" || table.name == "inet diskhb_peers" ||
               table.name == "inet diskhb_avoid" ||
               (!table.name.starts_with("inet ") && !table.name.starts_with("ip"));
    });
    return std::move(parser.tables);
}

std::vector<firewall_table> parse_iptables(const std::string& program, const std::string& saved) {
    std::vector<firewall_table> tables;
    std::istringstream lines(saved);
    for (std::string line; std::getline(lines, line);) {
        const auto words = firewall_words(line);
        if (line.starts_with('*')) {
            tables.push_back({program, line.substr(1)});
        } else if (tables.empty() || words.size() < 2) {
            continue;
        } else if (words[0] == "-A") {
            std::ranges::move(parse_firewall_rules({words.begin() + 2, words.end()}),
                              std::back_inserter(tables.back().chains[words[1]].rules));
        } else if (line.starts_with(':')) {  // ":CHAIN POLICY"; the policy is "-" without a hook
            auto& chain = tables.back().chains[words[0].substr(1)];
            chain.drops_by_default = words[1] == "DROP";
            chain.hook = words[1] == "-" ? "" : boost::to_lower_copy(words[0].substr(1));
        }
    }
    return tables;
}

}  // namespace diskhb::daemon
