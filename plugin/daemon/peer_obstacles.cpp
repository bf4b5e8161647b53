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

bool is_drop(const words& line) { return has_word(line, {"drop", "reject", "DROP", "REJECT"}); }

// "oif" also occurs in a check of the reverse path.
bool names_output_interface(const words& line) {
    return has_word(line, {"oif", "oifname", "-o"}) && !has_word(line, {"fib"});
}

// What the rules of one table do with the packets of one direction. Chains that only see forwarded
// packets do not count.
struct firewall_table {
    std::string name;
    bool is_outgoing = false;
    std::string base_chain{};  // at the hook input or output
    std::string network{};     // a network interface that a rule names
    bool names_ring = false;
    bool chain_names_ring = false;  // so far, in the current chain
    bool checks_reverse_path = false;
    bool drops = false;
    bool drops_ring = false;  // by its name
    bool tracks_by_interface = false;

    void add_rule(const words& line, const peer_interfaces& names) {
        const bool is_dropping = is_drop(line);
        const bool has_ring = names_interface(line, names.ring);
        const bool is_for_ring = has_ring && !is_dropping;
        drops_ring = drops_ring || (has_ring && is_dropping && !has_word(line, {"!", "!="}));
        names_ring = names_ring || is_for_ring;
        chain_names_ring = chain_names_ring || is_for_ring;
        drops = drops || is_dropping;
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

// Each table has two entries: for incoming packets, then for outgoing ones.
class firewall_tables {
  public:
    void add(const std::string& name) {
        all_.push_back({name, false});
        all_.push_back({name, true});
    }
    // REQUIRES: a table was added.
    firewall_table& last(bool is_outgoing) { return all_.at(all_.size() - (is_outgoing ? 1 : 2)); }
    // A chain without a hook may be called for both directions, so its drops count for both.
    void add_unhooked_rule(const words& line, const peer_interfaces& names) {
        last(names_output_interface(line)).add_rule(line, names);
        if (is_drop(line) && !has_word(line, {"iif", "iifname", "-i"})) {
            last(true).drops = true;
        }
    }
    const std::vector<firewall_table>& all() const { return all_; }

  private:
    std::vector<firewall_table> all_;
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
    // The zones of firewalld apply to both directions.
    if (table.names_ring || (table.is_outgoing && table.name.ends_with(" firewalld"))) {
        return;
    }
    if (table.network.empty()) {
        if (table.drops_ring) {
            found.push_back(
                fmt::format("the firewall table {} drops packets on {}; give it the same rules as "
                            "the network's interface",
                            table.name, ring));
        }
    } else if (table.tracks_by_interface) {
        found.push_back(fmt::format(
            "the firewall table {} changes connection tracking for {} but not for {}, so running "
            "connections may be dropped on the ring; give both interfaces the same rules",
            table.name, table.network, ring));
    } else if (table.drops) {
        found.push_back(
            fmt::format("the firewall table {} has rules for packets {} {} but none for {}, so it "
                        "may drop the traffic on the ring; give both interfaces the same rules{}",
                        table.name, table.is_outgoing ? "that leave through" : "that arrive on",
                        table.network, ring, remedy.empty() ? "" : ", or " + remedy));
    }
}

std::string nft_remedy(const firewall_table& table, const std::string& ring) {
    if (table.name.ends_with(" firewalld")) {
        return fmt::format(
            "run: firewall-cmd --permanent --zone=$(firewall-cmd --get-zone-of-interface={}) "
            "--add-interface={} && firewall-cmd --reload",
            table.network, ring);
    }
    return table.base_chain.empty()
               ? std::string()
               : fmt::format("accept all of it: nft insert rule {} {} {} {} accept", table.name,
                             table.base_chain, table.is_outgoing ? "oifname" : "iifname", ring);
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
    firewall_tables tables;
    std::string chain;
    words hook;  // the line that attaches the current chain to a hook
    std::istringstream lines(ruleset);
    for (std::string text; std::getline(lines, text);) {
        const auto line = words_in(text);
        if (line.size() >= 3 && line[0] == "table") {
            tables.add(line[1] + " " + line[2]);
            hook.clear();
        } else if (tables.all().empty()) {
            continue;
        } else if (line.size() >= 2 && line[0] == "chain") {
            chain = line[1];
            tables.last(false).chain_names_ring = false;
            hook.clear();
        } else if (has_word(line, {"hook"}) || !hook.empty()) {
            hook = has_word(line, {"hook"}) ? line : hook;
            auto& table = tables.last(has_word(hook, {"output", "postrouting"}));
            if (has_word(hook, {"input", "output"}) && hook.size() > 1 && hook[1] == "filter") {
                table.base_chain = chain;
            }
            if (!has_word(hook, {"forward"})) {
                table.add_rule(line, names);
            }
        } else {
            tables.add_unhooked_rule(line, names);
        }
    }
    words found;
    for (const auto& table : tables.all()) {
        if (table.name.starts_with("inet ") || table.name.starts_with("ip")) {
            judge_table(table, names.ring, nft_remedy(table, names.ring), found);
        }
    }
    return found;
}

words iptables_obstacles(const std::string& program, const std::string& saved,
                         const peer_interfaces& names) {
    firewall_tables tables;
    std::istringstream lines(saved);
    for (std::string text; std::getline(lines, text);) {
        const auto line = words_in(text);
        if (text.starts_with('*')) {
            tables.add(text.substr(1));
        } else if (tables.all().empty() || has_word(line, {"FORWARD", ":FORWARD"})) {
            continue;
        } else if (has_word(line, {"INPUT", ":INPUT", "OUTPUT", ":OUTPUT"})) {
            tables.last(has_word(line, {"OUTPUT", ":OUTPUT"})).add_rule(line, names);
        } else {
            tables.add_unhooked_rule(line, names);
        }
    }
    words found;
    for (const auto& table : tables.all()) {
        const auto remedy = fmt::format("accept all of it: {} -I {} {} -j ACCEPT", program,
                                        table.is_outgoing ? "OUTPUT -o" : "INPUT -i", names.ring);
        judge_table(table, names.ring, table.name == "filter" ? remedy : "", found);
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
            fmt::format("another program has routing rules with a priority from 1 to {0}: they can "
                        "keep traffic off the ring, or the rules of diskhbd can bypass them; see "
                        "ip rule and ip -6 rule, and give them a priority number greater than {0}",
                        net::peer_priority_last));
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
    found.erase(std::unique(found.begin(), found.end()), found.end());  // of both directions
    std::ranges::transform(found, found.begin(), [](const auto& each) { return printable(each); });
    return found;
}

}  // namespace diskhb::daemon
