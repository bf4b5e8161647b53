// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/relay/evaded_filters.hpp"

#include <arpa/inet.h>  // must come before linux/netfilter.h
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "plugin/ringd/tap/netfilter_socket.hpp"

namespace diskhb::ringd {
namespace {

struct hooked_chain {
    std::string table;
    std::string type;
    std::uint8_t family = 0;
    bool may_drop = false;
    std::optional<std::uint32_t> hook;
    std::vector<std::string> devices;  // a newer kernel may name only the start
};

std::string attribute_text(const nlattr* attribute) {
    const char* const first = mnl_attr_get_str(attribute);
    return {first, strnlen(first, mnl_attr_get_payload_len(attribute))};
}

int read_device(const nlattr* attribute, void* chain) {
    static_cast<hooked_chain*>(chain)->devices.push_back(attribute_text(attribute));
    return MNL_CB_OK;
}

int read_hook(const nlattr* attribute, void* chain) {
    switch (mnl_attr_get_type(attribute)) {
        case NFTA_HOOK_HOOKNUM:
            static_cast<hooked_chain*>(chain)->hook = ntohl(mnl_attr_get_u32(attribute));
            return MNL_CB_OK;
        case NFTA_HOOK_DEV:
            return read_device(attribute, chain);
        case NFTA_HOOK_DEVS:
            return mnl_attr_parse_nested(attribute, read_device, chain);
        default:
            return MNL_CB_OK;
    }
}

int read_chain(const nlattr* attribute, void* found) {
    auto& chain = *static_cast<hooked_chain*>(found);
    const auto type = mnl_attr_get_type(attribute);
    if (type == NFTA_CHAIN_TABLE) {
        chain.table = attribute_text(attribute);
    } else if (type == NFTA_CHAIN_TYPE) {
        chain.type = attribute_text(attribute);
    } else if (type == NFTA_CHAIN_USE) {
        chain.may_drop |= mnl_attr_get_u32(attribute) != 0;  // it has rules
    } else if (type == NFTA_CHAIN_POLICY) {
        chain.may_drop |= mnl_attr_get_u32(attribute) == NF_DROP;
    } else if (type == NFTA_CHAIN_HOOK) {
        mnl_attr_parse_nested(attribute, read_hook, found);
    }
    return MNL_CB_OK;
}

struct port_stack {
    std::string port;
    std::vector<std::string> lower{};
    bool has_bridge = false;

    bool evades(const hooked_chain& chain) const {
        const auto is_hooked = [&](const std::string& name) {
            return std::ranges::any_of(chain.devices,
                                       [&](const auto& each) { return name.starts_with(each); });
        };
        if (!chain.hook || !chain.may_drop) {
            return false;
        }
        if (chain.family == NFPROTO_BRIDGE) {
            return has_bridge && *chain.hook != NF_INET_FORWARD;
        }
        return chain.family == NFPROTO_ARP || std::ranges::any_of(lower, is_hooked) ||
               (is_hooked(port) && *chain.hook == NF_NETDEV_EGRESS) ||
               (*chain.hook == NF_INET_POST_ROUTING && chain.type != "nat");
    }
};

std::string evaded_table(const port_stack& stack) {
    std::string found;
    const auto look_at = [&](const nlmsghdr& message) {
        hooked_chain chain;
        mnl_attr_parse(&message, sizeof(nfgenmsg), read_chain, &chain);
        chain.family = static_cast<const nfgenmsg*>(mnl_nlmsg_get_payload(&message))->nfgen_family;
        if (stack.evades(chain)) {
            found = "a chain of the nftables table " + chain.table;
        }
    };
    // A listing fails while a set is renewed.
    netfilter_socket kernel;
    for (int attempt = 0; attempt < 8; ++attempt) {
        if (kernel.send({NFNL_SUBSYS_NFTABLES, NFT_MSG_GETCHAIN, NLM_F_DUMP, NFPROTO_UNSPEC, 0,
                         [](nlmsghdr*) {}}) == 0 &&
            kernel.count_replies(look_at) >= 0) {
            return found;
        }
    }
    return "a firewall that cannot be read";
}

}  // namespace

std::string evaded_filter(net::netlink& kernel, const net::host_ports& host, int port_index) {
    const auto qdiscs = kernel.ingress_qdiscs();
    port_stack stack{host.link(port_index).name};
    for (const int index : host.stack_of(port_index)) {
        const net::link_info link = host.link(index);
        if (link.has_xdp) {
            return "the XDP program on " + link.name;
        }
        if (link.kind == "openvswitch") {
            return "the flows of Open vSwitch";
        }
        if (qdiscs.contains(index) && (index != port_index || qdiscs.at(index) != "ingress")) {
            return "the qdisc " + qdiscs.at(index) + " of " + link.name;
        }
        stack.has_bridge |= link.kind == "bridge";
        if (index != port_index) {
            stack.lower.push_back(link.name);
        }
    }
    // Only root can read their rules.
    std::vector<std::string> modules{"arptable_filter", "iptable_mangle", "ip6table_mangle"};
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

}  // namespace diskhb::ringd
