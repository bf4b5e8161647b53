// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/firewall.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iomanip>
#include <iterator>
#include <map>
#include <set>
#include <sstream>

#include "base/content_of.hpp"
#include "plugin/daemon/programs.hpp"

namespace diskhb::daemon {

namespace {

constexpr std::chrono::seconds firewall_timeout{2};

firewall_rule rule_in(std::string line) {
    std::ranges::replace_if(
        line, [](char c) { return c == ',' || c == ';' || c == '{' || c == '}'; }, ' ');
    std::istringstream stream(line);
    firewall_rule rule;
    for (std::string word; stream >> std::quoted(word);) {
        if (word == "comment" || word == "--comment" || word == "packets" || word == "bytes") {
            stream >> std::quoted(word);
        } else if (word == "-m" && stream >> word && word == "comment") {
            continue;
        } else if (word != "counter") {
            rule.words.push_back(word);
        }
    }
    return rule;
}

// A word that ends with * (nft) or + (iptables) matches all names that begin with the rest.
bool matches_interface(const std::string& word, const std::string& interface) {
    const bool is_pattern = word.size() > 1 && (word.back() == '*' || word.back() == '+');
    return is_pattern ? interface.starts_with(word.substr(0, word.size() - 1)) : word == interface;
}

// A table as its program lists it.
struct listed_table {
    std::string name;
    std::vector<firewall_rule> rules{};
    std::map<std::string, packet_direction> hooked_chains{};
    std::map<packet_direction, std::string> base_chains{};

    void add_hook(const std::string& chain, const firewall_rule& hook, bool is_filter) {
        using enum packet_direction;
        const auto direction = hook.has_word({"forward", "FORWARD"}) ? forwarded
                               : hook.has_word({"output", "postrouting", "OUTPUT", "POSTROUTING"})
                                   ? outgoing
                                   : incoming;
        hooked_chains[chain] = direction;
        if (is_filter && hook.has_word({"input", "output", "INPUT", "OUTPUT"})) {
            base_chains[direction] = chain;
        }
    }
};

// Incoming packets have no output interface, and outgoing ones have no input interface.
bool can_match(const firewall_rule& rule, packet_direction direction) {
    return direction == packet_direction::incoming   ? !rule.tests_output_interface()
           : direction == packet_direction::outgoing ? !rule.tests_input_interface()
                                                     : true;
}

// The listing does not show the elements of a named verdict map, so such a map may call any chain.
std::set<std::string> chains_called_by(const firewall_rule& rule, const listed_table& table) {
    std::set<std::string> called;
    for (std::size_t index = 1; index < rule.words.size(); ++index) {
        const auto& before = rule.words[index - 1];
        if (before == "jump" || before == "goto" || before == "-j" || before == "-g") {
            called.insert(rule.words[index]);
        } else if (before == "vmap" && rule.words[index].starts_with('@')) {
            std::ranges::transform(table.rules, std::inserter(called, called.end()),
                                   &firewall_rule::chain);
        }
    }
    std::erase_if(called, [&](const auto& chain) { return table.hooked_chains.contains(chain); });
    return called;
}

std::vector<firewall_rule> rules_for(const listed_table& table, packet_direction direction) {
    std::multimap<std::string, const firewall_rule*> unvisited;
    for (const auto& rule : table.rules) {
        if (can_match(rule, direction)) {
            unvisited.emplace(rule.chain, &rule);
        }
    }
    std::set<std::string> chains;
    for (const auto& [chain, hooked_for] : table.hooked_chains) {
        if (hooked_for == direction) {
            chains.insert(chain);
        }
    }
    std::vector<firewall_rule> reached;
    while (!chains.empty()) {
        const auto [first, last] = unvisited.equal_range(chains.extract(chains.begin()).value());
        for (auto each = first; each != last; each = unvisited.erase(each)) {
            reached.push_back(*each->second);
            chains.merge(chains_called_by(reached.back(), table));
        }
    }
    return reached;
}

std::vector<firewall_table> by_direction(const std::string& program,
                                         std::vector<listed_table> listed) {
    using enum packet_direction;
    std::vector<firewall_table> tables;
    for (auto& table : listed) {
        for (const auto direction : {incoming, outgoing, forwarded}) {
            tables.push_back({program, table.name, direction, table.base_chains[direction],
                              rules_for(table, direction)});
        }
    }
    return tables;
}

}  // namespace

bool firewall_rule::has_word(std::initializer_list<const char*> wanted) const {
    return std::ranges::find_first_of(words, wanted) != words.end();
}

bool firewall_rule::names(const std::string& interface) const {
    return std::ranges::any_of(
        words, [&](const auto& word) { return matches_interface(word, interface); });
}

// In a fib expression, "iif" and "oif" are the key and the result of a route lookup.
bool firewall_rule::tests_input_interface() const {
    return has_word({"iifname", "-i"}) || (has_word({"iif"}) && !has_word({"fib"}));
}

bool firewall_rule::tests_output_interface() const {
    return has_word({"oif", "oifname", "-o"}) && !has_word({"fib"});
}

std::vector<std::string> firewall_rule::service(const std::string& interface) const {
    const auto conditions = {"tcp",     "udp",      "sctp",    "icmp", "icmpv6",    "th",   "ct",
                             "l4proto", "protocol", "nexthdr", "-p",   "conntrack", "state"};
    std::vector<std::string> found(std::ranges::find_first_of(words, conditions), words.end());
    std::erase_if(found, [&](const auto& word) { return matches_interface(word, interface); });
    return found;
}

bool firewall_table::sees(net::ip_family family) const {
    const bool is_ipv6 = (program == "nft" ? name : program).starts_with("ip6");
    return name.starts_with("inet ") || is_ipv6 == (family == net::ip_family::v6);
}

std::string firewall_table::accept_command(const std::string& interface,
                                           const std::string& protocol) const {
    if (base_chain.empty()) {
        return {};
    }
    if (program == "nft") {
        return fmt::format("nft insert rule {} {} {} {}{} accept", name, base_chain,
                           is_outgoing() ? "oifname" : "iifname", interface,
                           protocol.empty() ? "" : " meta l4proto " + protocol);
    }
    return fmt::format("{} -I {} {} {}{} -j ACCEPT", program, base_chain,
                       is_outgoing() ? "-o" : "-i", interface,
                       protocol.empty() ? "" : " -p " + protocol);
}

std::vector<firewall_table> parse_nft(const std::string& ruleset) {
    std::vector<listed_table> tables;
    std::string chain;
    std::istringstream lines(ruleset);
    for (std::string text; std::getline(lines, text);) {
        auto line = rule_in(text);
        line.chain = chain;
        if (line.words.size() >= 3 && line.words[0] == "table") {
            tables.push_back({line.words[1] + " " + line.words[2]});
            chain.clear();
        } else if (line.words.size() >= 2 && line.words[0] == "chain") {
            chain = line.words[1];
        } else if (!tables.empty() && !chain.empty() && !line.words.empty()) {
            if (line.words.size() >= 4 && line.words[0] == "type" && line.words[2] == "hook") {
                tables.back().add_hook(chain, line, line.words[1] == "filter");
            }
            tables.back().rules.push_back(std::move(line));
        }
    }
    std::erase_if(tables, [](const auto& table) {
        return !table.name.starts_with("inet ") && !table.name.starts_with("ip");
    });
    return by_direction("nft", std::move(tables));
}

std::vector<firewall_table> parse_iptables(const std::string& program, const std::string& saved) {
    std::vector<listed_table> tables;
    std::istringstream lines(saved);
    for (std::string text; std::getline(lines, text);) {
        if (text.starts_with('*')) {
            tables.push_back({text.substr(1)});
        }
        // A policy is ":CHAIN TARGET", a rule "-A CHAIN ...". Only a chain at a hook has a target.
        const std::size_t start = text.starts_with("-A ") ? 3 : text.starts_with(':') ? 1 : 0;
        auto line = rule_in(text.substr(start));
        if (tables.empty() || start == 0 || line.words.size() < 2 || line.words[1] == "-") {
            continue;
        }
        line.chain = line.words.front();
        if (text.starts_with(':')) {
            tables.back().add_hook(line.chain, line, tables.back().name == "filter");
        }
        line.words.erase(line.words.begin());
        tables.back().rules.push_back(std::move(line));
    }
    return by_direction(program, std::move(tables));
}

firewall read_firewall() {
    std::vector<program_call> calls{{{"nft", "--terse", "list", "ruleset"}}};
    for (const std::string family : {"ip", "ip6"}) {
        if (!content_of(fmt::format("/proc/net/{}_tables_names", family)).empty()) {
            calls.push_back({{family + "tables-legacy-save"}});
        }
    }
    const auto results = run_programs(calls, firewall_timeout);
    firewall found;
    for (std::size_t index = 0; index < calls.size(); ++index) {
        const auto& program = calls[index].words.front();
        const auto& result = results[index];
        if (result.exit_code != 0) {
            found.problems.push_back(fmt::format("{}: {}", program, result.problem));
            continue;
        }
        std::ranges::move(
            index == 0 ? parse_nft(result.output)
                       : parse_iptables(program.substr(0, program.rfind('-')), result.output),
            std::back_inserter(found.tables));
    }
    return found;
}

}  // namespace diskhb::daemon
