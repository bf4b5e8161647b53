// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/evaded_filters.hpp"

#include <arpa/inet.h>  // must come before linux/netfilter.h
#include <linux/netfilter.h>
#include <unistd.h>

#include <algorithm>

#include "plugin/firewall/chain_reader.hpp"

namespace diskhb::firewall {
namespace {

struct port_stack {
    std::string port;
    bool is_bypassed = false;  // the packet does not enter at the port
    std::vector<std::string> lower{};
    bool has_bridge = false;

    bool evades(const hooked_chain& chain) const {
        const auto is_hooked = [&](const std::string& name) {
            return std::ranges::any_of(chain.devices,
                                       [&](const auto& each) { return name.starts_with(each); });
        };
        if (chain.family == NFPROTO_BRIDGE) {
            return has_bridge && chain.hook != std::uint32_t{NF_INET_FORWARD};
        }
        return chain.family == NFPROTO_ARP || std::ranges::any_of(lower, is_hooked) ||
               (is_hooked(port) &&
                (is_bypassed || chain.hook == std::uint32_t{NF_NETDEV_EGRESS})) ||
               (!is_bypassed && chain.hook == std::uint32_t{NF_INET_POST_ROUTING} &&
                chain.type != "nat");
    }
};

std::string evaded_table(const port_stack& stack) {
    chain_reader firewall;
    const auto chains = firewall.chains();
    if (!chains) {
        return "a firewall that cannot be read";
    }
    std::vector<std::string> interfaces = stack.lower;
    interfaces.push_back(stack.port);
    const auto found = std::ranges::find_if(*chains, [&](const hooked_chain& each) {
        return stack.evades(each) && firewall.may_drop(each, interfaces);
    });
    return found == chains->end() ? "" : "a chain of the nftables table " + found->table;
}

}  // namespace

std::string evaded_filter(net::netlink& kernel, const net::host_ports& host, int port_index,
                          packet_entry entry) {
    const auto qdiscs = kernel.ingress_qdiscs();
    port_stack stack{host.link(port_index).name, entry == packet_entry::ring};
    for (const int index : host.stack_of(port_index)) {
        const net::link_info link = host.link(index);
        if (link.has_xdp) {
            return "the XDP program on " + link.name;
        }
        if (link.kind == "openvswitch") {
            return "the flows of Open vSwitch";
        }
        if (qdiscs.contains(index) &&
            (stack.is_bypassed || index != port_index || qdiscs.at(index) != "ingress")) {
            return "the qdisc " + qdiscs.at(index) + " of " + link.name;
        }
        stack.has_bridge |= link.kind == "bridge";
        if (index != port_index) {
            stack.lower.push_back(link.name);
        }
    }
    // Only root can read their rules.
    std::vector<std::string> modules{"arptable_filter"};
    if (!stack.is_bypassed) {
        modules.insert(modules.end(), {"iptable_mangle", "ip6table_mangle"});
    }
    if (stack.has_bridge) {
        modules.insert(modules.end(), {"ebtables", "xt_physdev"});
    }
    for (const std::string& each : modules) {
        if (access(("/sys/module/" + each).c_str(), F_OK) == 0) {
            return "rules of the kernel module " + each;
        }
    }
    return evaded_table(stack);
}

}  // namespace diskhb::firewall
