// SPDX-License-Identifier: BSD-3-Clause
// Implements the part of netlink.hpp that [[route]] and `peers` need. References: rtnetlink(7),
// ip-rule(8), linux/fib_rules.h. According to fib_table_insert in net/ipv4/fib_trie.c, a
// route added without NLM_F_EXCL, NLM_F_REPLACE and NLM_F_APPEND is inserted before others
// with the same prefix and metric.
#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>

#include <algorithm>
#include <cerrno>

#include "plugin/net/netlink.hpp"
#include "plugin/net/netlink_message.hpp"

namespace diskhb::net {

using namespace netlink_message;

namespace {

// Priorities of our rules. They come after the rule for the local table (0) and before the rule for
// the main table (32766); see ip-rule(8).
constexpr std::uint32_t local_rule_priority = 21600;
constexpr std::uint32_t carry_rule_priority = 21700;

bool is_our_rule(const attribute_table& attributes) {
    const auto* protocol = attributes.by_type[FRA_PROTOCOL];
    return protocol != nullptr && mnl_attr_get_u8(protocol) == carried_protocol;
}

std::uint32_t table_of(const prefix_route& route) {
    return route.table_id == 0 ? std::uint32_t{RT_TABLE_MAIN} : route.table_id;
}

void fill(request& message, const prefix_route& route) {
    const auto& destination = route.destination;
    auto& fixed = message.fixed<rtmsg>();
    fixed.rtm_family = family_of(destination.address);
    fixed.rtm_dst_len = destination.bits;
    fixed.rtm_protocol = carried_protocol;
    fixed.rtm_type = RTN_UNICAST;
    const bool is_link = !route.gateway && fixed.rtm_family == AF_INET;
    fixed.rtm_scope = is_link ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE;
    if (destination.bits != 0) {
        message.put(RTA_DST, destination.address);
    }
    message.put(RTA_TABLE, table_of(route));
    message.put(RTA_OIF, static_cast<std::uint32_t>(route.interface_index));
    if (route.gateway) {
        message.put(RTA_GATEWAY, *route.gateway);
    }
    if (route.metric != 0) {
        message.put(RTA_PRIORITY, route.metric);
    }
}

prefix_route route_of(const nlmsghdr& answer, std::uint8_t family) {
    const auto attributes = attribute_table::of<rtmsg>(answer);
    prefix_route route;
    route.destination.address.family = family == AF_INET ? ip_family::v4 : ip_family::v6;
    if (const auto destination = attributes.address(RTA_DST); destination) {
        route.destination.address = *destination;
    }
    route.destination.bits = fixed_part<rtmsg>(answer).rtm_dst_len;
    route.gateway = attributes.address(RTA_GATEWAY);
    route.source = attributes.address(RTA_PREFSRC);
    route.interface_index = static_cast<int>(attributes.number(RTA_OIF));
    route.metric = attributes.number(RTA_PRIORITY);
    const auto table = attributes.number(RTA_TABLE);
    route.table_id = table == RT_TABLE_MAIN ? 0 : table;
    return route;
}

// `is_carry`: the rule for carried_table; otherwise the rule for the main table. The kernel checks
// the rule for the main table first. That rule matches only packets sent by this host itself, whose
// input interface is lo (ip-rule(8)).
void fill_rule(request& message, const ip_address& destination, bool is_carry) {
    auto& fixed = message.fixed<fib_rule_hdr>();
    fixed.family = family_of(destination);
    fixed.dst_len = destination.host_prefix_bits();
    fixed.table = static_cast<std::uint8_t>(is_carry ? carried_table : RT_TABLE_MAIN);
    fixed.action = FR_ACT_TO_TBL;
    message.put(FRA_DST, destination);
    message.put(FRA_PRIORITY, is_carry ? carry_rule_priority : local_rule_priority);
    message.put(FRA_PROTOCOL, &carried_protocol, sizeof carried_protocol);
    if (!is_carry) {
        message.put(FRA_IIFNAME, std::string("lo"));
    }
}

}  // namespace

int netlink::add_prefix_route(const prefix_route& route) {
    request message(RTM_NEWROUTE, NLM_F_CREATE);
    fill(message, route);
    if (route.source) {
        message.put(RTA_PREFSRC, *route.source);
    }
    if (route.mtu_bytes != 0) {
        auto* metrics = mnl_attr_nest_start(&message.header(), RTA_METRICS);
        message.put(RTAX_MTU, route.mtu_bytes);
        mnl_attr_nest_end(&message.header(), metrics);
    }
    return talk(message.header(), [](const nlmsghdr&) {});
}

int netlink::remove_prefix_route(const prefix_route& route) {
    request message(RTM_DELROUTE, 0);
    fill(message, route);
    return talk(message.header(), [](const nlmsghdr&) {});
}

std::vector<prefix_route> netlink::prefix_routes() {
    std::vector<prefix_route> found;
    for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
        request message(RTM_GETROUTE, NLM_F_DUMP);
        auto& filter = message.fixed<rtmsg>();
        filter.rtm_family = family;
        filter.rtm_protocol = carried_protocol;
        dump(message.header(), [&](const nlmsghdr& answer) {
            const auto& fixed = fixed_part<rtmsg>(answer);
            if (answer.nlmsg_type != RTM_NEWROUTE || fixed.rtm_protocol != carried_protocol) {
                return;
            }
            found.push_back(route_of(answer, family));
        });
    }
    return found;
}

std::vector<prefix_route> netlink::foreign_routes(ip_family family) {
    std::vector<prefix_route> found;
    request message(RTM_GETROUTE, NLM_F_DUMP);
    const std::uint8_t wanted = family == ip_family::v4 ? AF_INET : AF_INET6;
    message.fixed<rtmsg>().rtm_family = wanted;
    dump(message.header(), [&](const nlmsghdr& answer) {
        const auto& fixed = fixed_part<rtmsg>(answer);
        if (answer.nlmsg_type == RTM_NEWROUTE && fixed.rtm_type == RTN_UNICAST &&
            fixed.rtm_family == wanted && fixed.rtm_protocol != carried_protocol &&
            (fixed.rtm_flags & RTM_F_CLONED) == 0) {
            if (auto route = route_of(answer, wanted); route.table_id == 0) {
                found.push_back(std::move(route));
            }
        }
    });
    return found;
}

int netlink::add_carry_rules(const ip_address& destination) {
    int result = EEXIST;
    for (const bool is_carry : {false, true}) {
        request message(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL);
        fill_rule(message, destination, is_carry);
        const int error = talk(message.header(), [](const nlmsghdr&) {});
        if (error != EEXIST && (result == EEXIST || result == 0)) {
            result = error;
        }
    }
    return result;
}

int netlink::remove_carry_rules(const ip_address& destination) {
    int result = 0;
    for (const bool is_carry : {true, false}) {
        request message(RTM_DELRULE, 0);
        fill_rule(message, destination, is_carry);
        const int error = talk(message.header(), [](const nlmsghdr&) {});
        result = error != 0 ? error : result;
    }
    return result;
}

void netlink::for_each_rule(const message_handler& handler) {
    for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
        request message(RTM_GETRULE, NLM_F_DUMP);
        message.fixed<fib_rule_hdr>().family = family;
        dump(message.header(), handler);
    }
}

std::vector<ip_address> netlink::carry_rules() {
    std::vector<ip_address> found;
    for_each_rule([&](const nlmsghdr& answer) {
        const auto attributes = attribute_table::of<fib_rule_hdr>(answer);
        const auto destination = attributes.address(FRA_DST);
        if (answer.nlmsg_type == RTM_NEWRULE && is_our_rule(attributes) && destination &&
            std::count(found.begin(), found.end(), *destination) == 0) {
            found.push_back(*destination);
        }
    });
    return found;
}

int netlink::add_peer_rule(const peer_rule& rule) {
    request message(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL);
    auto& fixed = message.fixed<fib_rule_hdr>();
    fixed.family = rule.family == ip_family::v4 ? AF_INET : AF_INET6;
    fixed.action = FR_ACT_NOP;
    message.put(FRA_PRIORITY, rule.priority);
    message.put(FRA_PROTOCOL, &carried_protocol, sizeof carried_protocol);
    if (rule.what == peer_rule::action::look_up) {
        fixed.action = FR_ACT_TO_TBL;
        message.put(FRA_TABLE, peer_table_id);
        message.put(FRA_IIFNAME, std::string("lo"));
    } else if (rule.what == peer_rule::action::skip) {
        fixed.action = FR_ACT_GOTO;
        message.put(FRA_GOTO, peer_priority_last);
    }
    if (rule.source) {
        fixed.src_len = rule.source->bits;
        message.put(FRA_SRC, rule.source->address);
    }
    if (rule.is_for_expired) {
        message.put(FRA_FWMARK, peer_expired_mark);
        message.put(FRA_FWMASK, peer_mark_mask);
    }
    if (rule.protocol != 0) {
        message.put(FRA_IP_PROTO, &rule.protocol, sizeof rule.protocol);
    }
    for (const auto& [type, ports] : {std::pair(FRA_DPORT_RANGE, rule.destination_ports),
                                      std::pair(FRA_SPORT_RANGE, rule.source_ports)}) {
        if (const fib_rule_port_range range{ports.first, ports.second}; range.start != 0) {
            message.put(type, &range, sizeof range);
        }
    }
    return talk(message.header(), [](const nlmsghdr&) {});
}

// The kernel removes the first rule that has the given attributes (rule_find in
// net/core/fib_rules.c).
void netlink::remove_peer_rules() {
    const auto remove_one = [this](std::uint8_t family, std::uint32_t priority, std::uint8_t what) {
        request message(RTM_DELRULE, 0);
        auto& fixed = message.fixed<fib_rule_hdr>();
        fixed.family = family;
        fixed.action = what;
        message.put(FRA_PRIORITY, priority);
        message.put(FRA_PROTOCOL, &carried_protocol, sizeof carried_protocol);
        return talk(message.header(), [](const nlmsghdr&) {}) == 0;
    };
    for (const std::uint8_t what : {std::uint8_t{FR_ACT_TO_TBL}, std::uint8_t{FR_ACT_UNSPEC}}) {
        for (auto priority = peer_priority_first; priority <= peer_priority_last; ++priority) {
            while (remove_one(AF_INET, priority, what) || remove_one(AF_INET6, priority, what)) {
            }
        }
    }
}

bool netlink::has_foreign_peer_rules() {
    bool is_found = false;
    for_each_rule([&](const nlmsghdr& answer) {
        const auto attributes = attribute_table::of<fib_rule_hdr>(answer);
        const auto priority = attributes.number(FRA_PRIORITY);
        is_found = is_found ||
                   (!is_our_rule(attributes) && priority != 0 && priority <= peer_priority_last);
    });
    return is_found;
}

int netlink::find_way(const ip_address& destination, way_to& found,
                      const std::optional<ip_address>& tcp_source) {
    request message(RTM_GETROUTE, 0);
    auto& fixed = message.fixed<rtmsg>();
    fixed.rtm_family = family_of(destination);
    fixed.rtm_dst_len = destination.host_prefix_bits();
    message.put(RTA_DST, destination);
    if (tcp_source) {
        const std::uint8_t protocol = IPPROTO_TCP;
        const std::uint16_t any_port = htons(1);
        fixed.rtm_src_len = tcp_source->host_prefix_bits();
        message.put(RTA_SRC, *tcp_source);
        message.put(RTA_IP_PROTO, &protocol, sizeof protocol);
        message.put(RTA_DPORT, &any_port, sizeof any_port);
    }
    return talk(message.header(), [&](const nlmsghdr& answer) {
        const auto attributes = attribute_table::of<rtmsg>(answer);
        found.interface_index = static_cast<int>(attributes.number(RTA_OIF));
        found.source = attributes.address(RTA_PREFSRC);
        found.on_link = fixed_part<rtmsg>(answer).rtm_type == RTN_UNICAST &&
                        attributes.by_type[RTA_GATEWAY] == nullptr;
    });
}

int netlink::find_entry(const ip_address& destination, route_entry& found) {
    request message(RTM_GETROUTE, 0);
    auto& fixed = message.fixed<rtmsg>();
    fixed.rtm_family = family_of(destination);
    fixed.rtm_dst_len = destination.host_prefix_bits();
    fixed.rtm_flags = RTM_F_FIB_MATCH;
    message.put(RTA_DST, destination);
    return talk(message.header(), [&](const nlmsghdr& answer) {
        const auto& entry = fixed_part<rtmsg>(answer);
        found.prefix_bits = entry.rtm_dst_len;
        found.is_unicast = entry.rtm_type == RTN_UNICAST;
        found.is_ours = entry.rtm_protocol == carried_protocol;
    });
}

}  // namespace diskhb::net
