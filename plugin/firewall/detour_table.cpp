// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/detour_table.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::firewall {

namespace {

std::string exemptions(const std::vector<net::ip_address>& cluster) {
    std::string rules = R"(ip daddr { 169.254.0.0/16, 224.0.0.0/3 } accept
ip6 daddr { fe80::/10, ff00::/8 } accept
icmpv6 type 133-137 accept
)";
    for (const net::ip_address& each : cluster) {
        rules += address_match("daddr", each) + " accept\n";
    }
    return rules;
}

// The chains come last, so that no other chain routes the packet again. Only the routing rules see
// the mark. With an index for a name, a saved ruleset would not load at the next boot.
nft_table table_with(const std::string& ports, const kernel_wish& rules,
                     const std::set<std::string>& guarded,
                     const std::vector<net::ip_address>& cluster) {
    nft_table table{.sets = {{"renewed", rules.routed}}, .named = guarded};
    std::string marking;
    std::set marks{net::peer_expired_mark};
    for (const std::string& interface : guarded) {
        marking += fmt::format("oifname \"{}\" oifname != @renewed meta mark set meta mark | {}\n",
                               interface, net::peer_expired_mark);
    }
    marking += rules.diverted.empty() ? "" : exemptions(cluster);
    for (const diversion& each : rules.diverted) {
        marking +=
            fmt::format("oifname \"{}\" oifname @{} {} meta mark set meta mark | {} accept\n",
                        each.port, ports, each.match, net::diverted_mark(each.link));
        marks.insert(net::diverted_mark(each.link));
        table.sets[ports].insert(each.port);
    }
    std::map<std::string, std::string> dropping;  // by hook
    for (const auto& [port, taken] : rules.taken) {
        // With br_netfilter, a bridge runs the hook prerouting before a packet socket sees the
        // frame, and the hook forward also for the frames of its guests.
        const auto is_ours =
            taken.bridge_mac ? fmt::format("ether daddr {:02x} ", fmt::join(*taken.bridge_mac, ":"))
                             : "";
        for (const net::ip_address& each : taken.addresses) {
            dropping[taken.bridge_mac ? "forward" : "prerouting"] +=
                fmt::format("iifname \"{}\" iifname @{} {}{} fib daddr type != local drop\n", port,
                            ports, is_ours, address_match("daddr", each));
        }
        if (taken.bridge_mac) {
            // These come before the hook forward, and each would need an ARP question.
            for (const char* const kind : {"icmp type redirect", "icmpv6 type nd-redirect"}) {
                dropping["output"] +=
                    fmt::format("oifname \"{}\" oifname @{} {} drop\n", port, ports, kind);
            }
        }
        table.sets[ports].insert(port);
    }
    table.chains =
        fmt::format(R"(chain expire {{ type route hook output priority 2000000000;
meta mark & {0} != 0 accept
{1} }}
chain restore {{ type filter hook output priority 2000000001;
meta mark & {0} == {{ {2} }} meta mark set meta mark & {3}; }}
)",
                    net::peer_mark_mask, marking, fmt::join(marks, ", "), ~net::peer_mark_mask);
    for (const auto& [hook, drops] : dropping) {
        table.chains += fmt::format(
            "chain taken_{0} {{ type filter hook {0} priority -500;\n{1}}}\n", hook, drops);
    }
    return table;
}

}  // namespace

std::string address_match(const char* field, const net::ip_address& address) {
    return fmt::format("{} {} {}", address.family == net::ip_family::v4 ? "ip" : "ip6", field,
                       net::to_string(address));
}

nft_table detour_table(const kernel_wish& all, const std::set<std::string>& guarded,
                       const std::vector<net::ip_address>& cluster) {
    if (guarded.empty() && all.diverted.empty() && all.taken.empty()) {
        return {};
    }
    // The rules name their set, so that those of a firewall that was saved earlier stay expired.
    const auto hash = std::hash<std::string>()(table_with("", all, guarded, cluster).chains);
    return table_with(fmt::format("ports_{:x}", hash), all, guarded, cluster);
}

kernel_wish ways_of(const std::vector<diversion>& diverted) {
    std::map<unsigned, diversion> rings;
    for (const diversion& each : diverted) {
        diversion& all = rings.try_emplace(each.link, each).first->second;
        all.mtu_bytes = std::min(all.mtu_bytes, each.mtu_bytes);
        all.path_mtus.insert(each.path_mtus.begin(), each.path_mtus.end());
    }
    kernel_wish ways;
    for (const auto& [link, way] : rings) {
        const std::uint32_t table_id = net::diverted_table_id + link;
        for (const auto family : {net::ip_family::v4, net::ip_family::v6}) {
            ways.rules.push_back({.family = family,
                                  .priority = net::diverted_priority,
                                  .what = net::routing_rule::action::look_up,
                                  .mark = net::diverted_mark(link),
                                  .table_id = table_id});
            ways.routes.push_back(
                {{{family}}, {}, way.interface_index, {}, way.mtu_bytes, 1, table_id});
        }
        for (const auto& [host, mtu_bytes] : way.path_mtus) {
            ways.routes.push_back({{host, host.host_prefix_bits()},
                                   {},
                                   way.interface_index,
                                   {},
                                   std::min(mtu_bytes, way.mtu_bytes),
                                   1,
                                   table_id});
        }
    }
    return ways;
}

}  // namespace diskhb::firewall
