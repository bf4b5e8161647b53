// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/peer_obstacles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <sstream>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "plugin/daemon/programs.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::daemon {

namespace {

using words = std::vector<std::string>;
constexpr std::chrono::seconds firewall_timeout{2};

words words_in(std::string line) {
    std::ranges::replace_if(
        line, [](char c) { return c == '"' || c == ',' || c == ';' || c == '{' || c == '}'; }, ' ');
    std::istringstream stream(line);
    return {std::istream_iterator<std::string>(stream), {}};
}

bool has_word(const words& line, std::initializer_list<const char*> wanted) {
    return std::ranges::find_first_of(line, wanted) != line.end();
}

// A name that ends with * (nft) or + (iptables) matches all names that begin with the rest.
bool names_interface(const words& line, const std::string& interface) {
    return std::ranges::any_of(line, [&](const std::string& word) {
        const bool is_pattern = word.size() > 1 && (word.back() == '*' || word.back() == '+');
        return is_pattern ? interface.starts_with(word.substr(0, word.size() - 1))
                          : word == interface;
    });
}

// What the rules of one table do. Chains that only see forwarded packets do not count.
struct firewall_table {
    std::string name;
    std::string input_chain{};
    std::string network{};  // a network interface that a rule names
    bool names_ring = false;
    bool chain_names_ring = false;  // so far, in the current chain
    bool checks_reverse_path = false;
    bool drops = false;
    bool tracks_by_interface = false;

    void add_rule(const words& line, const peer_interfaces& names) {
        const bool is_drop = has_word(line, {"drop", "reject", "DROP", "REJECT"});
        const bool is_for_ring = !is_drop && names_interface(line, names.ring);
        names_ring = names_ring || is_for_ring;
        chain_names_ring = chain_names_ring || is_for_ring;
        drops = drops || is_drop;
        const bool is_unused = (!names.families.contains(net::ip_family::v6) &&
                                (name.starts_with("ip6 ") || has_word(line, {"ipv6"}))) ||
                               (!names.families.contains(net::ip_family::v4) &&
                                (name.starts_with("ip ") || has_word(line, {"ipv4"})));
        const bool is_strict =
            (has_word(line, {"fib"}) && has_word(line, {"saddr"}) && has_word(line, {"iif"})) ||
            (has_word(line, {"rpfilter"}) && !has_word(line, {"--loose"}));
        checks_reverse_path = checks_reverse_path || (is_strict && !is_unused && !chain_names_ring);
        for (const auto& each : names.network) {
            if (names_interface(line, each)) {
                network = each;
                tracks_by_interface =
                    tracks_by_interface || has_word(line, {"zone", "notrack", "CT", "NOTRACK"});
            }
        }
    }
};

void judge_table(const firewall_table& table, const std::string& ring, const std::string& remedy,
                 words& found) {
    if (table.checks_reverse_path) {
        found.push_back(fmt::format(
            "the firewall table {} checks the reverse path, which drops the traffic on the ring; "
            "{}",
            table.name,
            table.name.ends_with(" firewalld")
                ? "set IPv6_rpfilter=no in firewalld.conf"
                : fmt::format("add a rule before that check which accepts packets from {}", ring)));
    }
    if (table.network.empty() || table.names_ring) {
        return;
    }
    if (table.tracks_by_interface) {
        found.push_back(fmt::format(
            "the firewall table {} changes connection tracking for {} but not for {}, so running "
            "connections may be dropped on the ring; give both interfaces the same rules",
            table.name, table.network, ring));
    } else if (table.drops) {
        found.push_back(fmt::format(
            "the firewall table {} has rules for {} but none for {}, so it may drop the traffic "
            "on the ring; give both interfaces the same rules{}",
            table.name, table.network, ring, remedy.empty() ? "" : ", or " + remedy));
    }
}

std::string nft_remedy(const firewall_table& table, const std::string& ring) {
    if (table.name.ends_with(" firewalld")) {
        return fmt::format(
            "run: firewall-cmd --permanent --zone=$(firewall-cmd --get-zone-of-interface={}) "
            "--add-interface={} && firewall-cmd --reload",
            table.network, ring);
    }
    return table.input_chain.empty()
               ? std::string()
               : fmt::format("accept all of it: nft insert rule {} {} iifname {} accept",
                             table.name, table.input_chain, ring);
}

// The higher of the two values applies; 1 is strict (ip-sysctl.rst).
bool has_strict_rp_filter(const std::string& interface) {
    const auto value = [](const std::string& name) {
        return content_of(fmt::format("/proc/sys/net/ipv4/conf/{}/rp_filter", name));
    };
    return std::max(value("all"), value(interface)).starts_with('1');
}

void add_firewall_obstacles(const peer_interfaces& names, words& found) {
    std::vector<program_call> calls{{{"nft", "--terse", "list", "ruleset"}}};
    for (const std::string family : {"ip", "ip6"}) {
        if (!content_of(fmt::format("/proc/net/{}_tables_names", family)).empty()) {
            calls.push_back({{family + "tables-legacy-save"}});
        }
    }
    const auto results = run_programs(calls, firewall_timeout);
    for (std::size_t index = 0; index < calls.size(); ++index) {
        const auto& program = calls[index].words.front();
        const auto& result = results[index];
        if (result.exit_code != 0) {
            found.push_back(
                fmt::format("cannot check whether the firewall accepts traffic on {}: {}: {}",
                            names.ring, program, result.problem));
            continue;
        }
        std::ranges::move(index == 0 ? nft_obstacles(result.output, names)
                                     : iptables_obstacles(program.substr(0, program.rfind('-')),
                                                          result.output, names),
                          std::back_inserter(found));
    }
}

}  // namespace

words nft_obstacles(const std::string& ruleset, const peer_interfaces& names) {
    std::vector<firewall_table> tables;
    std::string chain;
    bool is_forward = false;
    std::istringstream lines(ruleset);
    for (std::string text; std::getline(lines, text);) {
        const auto line = words_in(text);
        if (line.size() >= 3 && line[0] == "table") {
            tables.push_back({line[1] + " " + line[2]});
            is_forward = false;
        } else if (line.size() >= 2 && line[0] == "chain") {
            chain = line[1];
            if (!tables.empty()) {
                tables.back().chain_names_ring = false;
            }
            is_forward = false;
        } else if (!tables.empty()) {
            const bool is_hook = has_word(line, {"hook"});
            is_forward = is_forward || (is_hook && has_word(line, {"forward"}));
            if (is_hook && has_word(line, {"input"})) {
                tables.back().input_chain = chain;
            }
            if (!is_forward) {
                tables.back().add_rule(line, names);
            }
        }
    }
    words found;
    for (const auto& table : tables) {
        if (table.name.starts_with("inet ") || table.name.starts_with("ip")) {
            judge_table(table, names.ring, nft_remedy(table, names.ring), found);
        }
    }
    return found;
}

words iptables_obstacles(const std::string& program, const std::string& saved,
                         const peer_interfaces& names) {
    std::vector<firewall_table> tables;
    std::istringstream lines(saved);
    for (std::string text; std::getline(lines, text);) {
        const auto line = words_in(text);
        if (text.starts_with('*')) {
            tables.push_back({text.substr(1)});
        } else if (!tables.empty() && !has_word(line, {"FORWARD", ":FORWARD"})) {
            tables.back().add_rule(line, names);
        }
    }
    words found;
    for (const auto& table : tables) {
        judge_table(
            table, names.ring,
            table.name == "filter"
                ? fmt::format("accept all of it: {} -I INPUT -i {} -j ACCEPT", program, names.ring)
                : "",
            found);
    }
    return found;
}

words peer_obstacles(const std::set<net::ip_address>& sources, const std::string& ring_interface) {
    if (sources.empty()) {
        return {};
    }
    words found;
    peer_interfaces names{{}, ring_interface, {}};
    std::set<std::string> strict;
    net::netlink kernel;
    if (kernel.has_foreign_peer_rules()) {
        found.push_back(
            fmt::format("another program has routing rules with a priority from {} to {}, which "
                        "packets would skip "
                        "while traffic uses the ring; see ip rule and ip -6 rule, and give them "
                        "other priorities",
                        net::peer_priority_first, net::peer_priority_last));
    }
    const auto present = kernel.addresses();
    for (const auto& source : sources) {
        const auto own = std::ranges::find(present, source, &net::interface_address::address);
        if (own == present.end()) {
            found.push_back(fmt::format(
                "{} is not an address of this host, so its traffic cannot use the ring; the "
                "address must stay when its interface loses the carrier",
                net::to_string(source)));
            continue;
        }
        names.network.insert(own->interface);
        names.families.insert(source.family);
        if (source.family == net::ip_family::v4 && has_strict_rp_filter(own->interface)) {
            strict.insert(own->interface);
        }
    }
    for (const auto& interface : strict) {
        found.push_back(fmt::format(
            "{0} has a strict rp_filter, which drops packets while one node has returned to the "
            "network and the other has not; add this line to a file in /etc/sysctl.d, and run "
            "sysctl --system: net/ipv4/conf/{0}/rp_filter = 2",
            interface));
    }
    add_firewall_obstacles(names, found);
    std::ranges::transform(found, found.begin(), [](const auto& each) { return printable(each); });
    return found;
}

}  // namespace diskhb::daemon
