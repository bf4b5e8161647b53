// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/peer_obstacles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::daemon {

namespace {

using words = std::vector<std::string>;

bool checks_reverse_path(const firewall_table& table, const peer_interfaces& names) {
    std::set<std::string> exempt;  // the chains that have accepted the ring so far
    return std::ranges::any_of(table.rules, [&](const firewall_rule& rule) {
        if (rule.names(names.ring) && !rule.is_drop() && rule.service(names.ring).empty()) {
            exempt.insert(rule.chain);
        }
        const bool is_unused =
            (!names.families.contains(net::ip_family::v6) && rule.has_word({"ipv6"})) ||
            (!names.families.contains(net::ip_family::v4) && rule.has_word({"ipv4"})) ||
            (rule.tests_input_interface() && rule.names(names.ring) == rule.is_negated());
        const bool is_strict =
            (rule.has_word({"fib"}) && rule.has_word({"saddr"}) && rule.has_word({"iif"})) ||
            (rule.has_word({"rpfilter"}) && !rule.has_word({"--loose"}));
        return is_strict && !is_unused && !exempt.contains(rule.chain);
    });
}

// What the rules that name an interface do.
struct interface_rules {
    interface_rules(const firewall_table& table, const std::string& interface) {
        for (const auto& rule : table.rules) {
            if (!rule.names(interface)) {
                continue;
            }
            exist = true;
            change_tracking |= rule.has_word({"zone", "notrack", "CT", "NOTRACK"});
            if (rule.is_drop()) {
                drop |= !rule.is_negated();
            } else {
                services.insert(rule.service(interface));
            }
        }
    }

    bool exist = false;
    bool change_tracking = false;
    bool drop = false;
    std::set<words> services;  // that are not dropped; an empty entry means all
};

std::string remedy_for(const firewall_table& table, const std::string& network,
                       const std::string& ring) {
    if (table.is_of_firewalld()) {
        return fmt::format(
            ", or run: firewall-cmd --permanent --zone=$(firewall-cmd --get-zone-of-interface={}) "
            "--add-interface={} && firewall-cmd --reload",
            network, ring);
    }
    const auto command = table.accept_command(ring);
    return command.empty() ? "" : ", or accept all of it: " + command;
}

// Empty if the table treats the ring at least as well as the networks.
std::string unequal_rules_text(const firewall_table& table, const peer_interfaces& names) {
    const interface_rules ring(table, names.ring);
    // The zones of firewalld apply to both directions.
    if (ring.services.contains({}) || (table.is_outgoing() && table.is_of_firewalld())) {
        return {};
    }
    const bool may_drop = std::ranges::any_of(table.rules, &firewall_rule::is_drop);
    bool names_network = false;
    for (const auto& name : names.network) {
        const interface_rules network(table, name);
        names_network |= network.exist;
        if (network.change_tracking && !ring.change_tracking) {
            return fmt::format(
                "the firewall table {} changes connection tracking for {} but not for {}, so "
                "running connections may be dropped on the ring; give both interfaces the same "
                "rules",
                table.name, name, names.ring);
        }
        if (network.exist && may_drop &&
            (ring.services.empty() || !std::ranges::includes(ring.services, network.services))) {
            return fmt::format(
                "the firewall table {} has rules for packets {} {} but {} for {}, so it may drop "
                "the traffic on the ring; give both interfaces the same rules{}",
                table.name, table.is_outgoing() ? "that leave through" : "that arrive on", name,
                ring.services.empty() ? "none" : "different ones", names.ring,
                remedy_for(table, name, names.ring));
        }
    }
    if (ring.drop && !names_network) {
        return fmt::format(
            "the firewall table {} drops packets on {}; give it the same rules as the network's "
            "interface",
            table.name, names.ring);
    }
    return {};
}

// The higher of the two values applies; 1 is strict (ip-sysctl.rst).
bool has_strict_rp_filter(const std::string& interface) {
    const auto value = [](const std::string& name) {
        return content_of(fmt::format("/proc/sys/net/ipv4/conf/{}/rp_filter", name));
    };
    return std::max(value("all"), value(interface)).starts_with('1');
}

}  // namespace

words firewall_obstacles(const std::vector<firewall_table>& tables, const peer_interfaces& names) {
    words found;
    for (const auto& table : tables) {
        const auto is_seen = [&](net::ip_family family) { return table.sees(family); };
        if (table.is_forwarded() || std::ranges::none_of(names.families, is_seen)) {
            continue;
        }
        if (checks_reverse_path(table, names)) {
            found.push_back(fmt::format(
                "the firewall table {} checks the reverse path, which drops the traffic on the "
                "ring; {}",
                table.name,
                table.is_of_firewalld()
                    ? "set IPv6_rpfilter=no in firewalld.conf"
                    : "add a rule before that check which accepts packets from " + names.ring));
        }
        if (auto text = unequal_rules_text(table, names); !text.empty()) {
            found.push_back(std::move(text));
        }
    }
    return found;
}

words peer_obstacles(const std::set<net::ip_address>& sources, const std::string& ring_interface,
                     const firewall& of_host) {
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
    const auto& [tables, problems] = of_host;
    for (const auto& problem : problems) {
        found.push_back(fmt::format("cannot check whether the firewall accepts traffic on {}: {}",
                                    names.ring, problem));
    }
    std::ranges::move(firewall_obstacles(tables, names), std::back_inserter(found));
    found.erase(std::unique(found.begin(), found.end()), found.end());  // of both directions
    std::ranges::transform(found, found.begin(), [](const auto& each) { return printable(each); });
    return found;
}

}  // namespace diskhb::daemon
