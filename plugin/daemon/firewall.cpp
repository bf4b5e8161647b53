// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/firewall.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iomanip>
#include <iterator>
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

// Each table has two entries: for incoming packets, then for outgoing ones.
struct table_collector {
    std::vector<firewall_table> all;

    void add_table(const std::string& program, const std::string& name) {
        all.push_back({program, name, false});
        all.push_back({program, name, true});
    }
    // REQUIRES: a table was added.
    firewall_table& last(bool is_outgoing) { return all.at(all.size() - (is_outgoing ? 1 : 2)); }
    void add_rule(bool is_outgoing, const firewall_rule& rule) {
        last(is_outgoing).rules.push_back(rule);
        last(is_outgoing).may_drop |= rule.is_drop();
    }
    // A chain without a hook may be called for both directions, so its drops count for both.
    void add_unhooked_rule(const firewall_rule& rule) {
        // "oif" also occurs in a check of the reverse path.
        const bool is_outgoing = rule.has_word({"oif", "oifname", "-o"}) && !rule.has_word({"fib"});
        const bool is_incoming = rule.has_word({"iif", "iifname", "-i"});
        if (is_incoming && is_outgoing) {
            return;  // it matches only forwarded packets
        }
        add_rule(is_outgoing, rule);
        last(true).may_drop |= rule.is_drop() && !is_incoming;
    }
};

}  // namespace

bool firewall_rule::has_word(std::initializer_list<const char*> wanted) const {
    return std::ranges::find_first_of(words, wanted) != words.end();
}

bool firewall_rule::names(const std::string& interface) const {
    return std::ranges::any_of(
        words, [&](const auto& word) { return matches_interface(word, interface); });
}

std::vector<std::string> firewall_rule::service(const std::string& interface) const {
    const auto conditions = {"tcp",     "udp",      "sctp",    "icmp", "icmpv6",    "th",   "ct",
                             "l4proto", "protocol", "nexthdr", "-p",   "conntrack", "state"};
    std::vector<std::string> found(std::ranges::find_first_of(words, conditions), words.end());
    std::erase_if(found, [&](const auto& word) { return matches_interface(word, interface); });
    return found;
}

std::string firewall_table::accept_command(const std::string& interface,
                                           const std::string& protocol) const {
    if (base_chain.empty()) {
        return {};
    }
    if (program == "nft") {
        return fmt::format("nft insert rule {} {} {} {}{} accept", name, base_chain,
                           is_outgoing ? "oifname" : "iifname", interface,
                           protocol.empty() ? "" : " meta l4proto " + protocol);
    }
    return fmt::format("{} -I {} {} {}{} -j ACCEPT", program, base_chain, is_outgoing ? "-o" : "-i",
                       interface, protocol.empty() ? "" : " -p " + protocol);
}

std::vector<firewall_table> parse_nft(const std::string& ruleset) {
    table_collector tables;
    std::string chain;
    firewall_rule hook;  // the line that attaches the current chain to a hook
    std::istringstream lines(ruleset);
    for (std::string text; std::getline(lines, text);) {
        auto line = rule_in(text);
        line.chain = chain;
        if (line.words.size() >= 3 && line.words[0] == "table") {
            tables.add_table("nft", line.words[1] + " " + line.words[2]);
            hook = {};
        } else if (tables.all.empty() || line.words.empty()) {
            continue;
        } else if (line.words.size() >= 2 && line.words[0] == "chain") {
            chain = line.words[1];
            hook = {};
        } else if (line.has_word({"hook"}) || !hook.words.empty()) {
            hook = line.has_word({"hook"}) ? line : hook;
            const bool is_outgoing = hook.has_word({"output", "postrouting"});
            if (hook.has_word({"input", "output"}) && hook.words.at(1) == "filter") {
                tables.last(is_outgoing).base_chain = chain;
            }
            if (!hook.has_word({"forward"})) {
                tables.add_rule(is_outgoing, line);
            }
        } else {
            tables.add_unhooked_rule(line);
        }
    }
    std::erase_if(tables.all, [](const auto& table) {
        return !table.name.starts_with("inet ") && !table.name.starts_with("ip");
    });
    return tables.all;
}

std::vector<firewall_table> parse_iptables(const std::string& program, const std::string& saved) {
    table_collector tables;
    std::istringstream lines(saved);
    for (std::string text; std::getline(lines, text);) {
        if (text.starts_with('*')) {
            tables.add_table(program, text.substr(1));
        }
        // A policy is ":CHAIN TARGET", a rule "-A CHAIN ...".
        const std::size_t start = text.starts_with("-A ") ? 3 : text.starts_with(':') ? 1 : 0;
        auto line = rule_in(text.substr(start));
        if (tables.all.empty() || start == 0 || line.words.size() < 2) {
            continue;
        }
        line.chain = line.words.front();
        line.words.erase(line.words.begin());
        if (line.chain == "INPUT" || line.chain == "OUTPUT") {
            auto& table = tables.last(line.chain == "OUTPUT");
            table.base_chain = table.name == "filter" ? line.chain : "";
            tables.add_rule(table.is_outgoing, line);
        } else if (line.chain != "FORWARD") {
            tables.add_unhooked_rule(line);
        }
    }
    return tables.all;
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
