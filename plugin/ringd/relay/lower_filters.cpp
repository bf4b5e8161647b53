// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/relay/lower_filters.hpp"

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

int read_chain(const nlattr* attribute, void* chain) {
    if (mnl_attr_get_type(attribute) == NFTA_CHAIN_TABLE) {
        static_cast<hooked_chain*>(chain)->table = attribute_text(attribute);
    } else if (mnl_attr_get_type(attribute) == NFTA_CHAIN_HOOK) {
        mnl_attr_parse_nested(attribute, read_hook, chain);
    }
    return MNL_CB_OK;
}

std::string table_below(const std::vector<std::string>& lower, bool has_bridge) {
    std::string found;
    const auto is_lower = [&](const std::string& device) {
        return std::ranges::any_of(lower,
                                   [&](const auto& each) { return each.starts_with(device); });
    };
    const auto look_at = [&](const nlmsghdr& message) {
        hooked_chain chain;
        mnl_attr_parse(&message, sizeof(nfgenmsg), read_chain, &chain);
        const auto family =
            static_cast<const nfgenmsg*>(mnl_nlmsg_get_payload(&message))->nfgen_family;
        if (std::ranges::any_of(chain.devices, is_lower) ||
            (has_bridge && family == NFPROTO_BRIDGE && chain.hook &&
             *chain.hook <= NF_INET_LOCAL_IN)) {
            found = "the nftables table " + chain.table;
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

std::string filter_below(net::netlink& kernel, const net::host_ports& host, int port_index) {
    const auto stack = host.stack_of(port_index);
    const auto with_tc = stack.size() > 1 ? kernel.with_ingress_qdisc() : std::vector<int>();
    std::vector<std::string> lower;
    bool has_bridge = false;
    for (const int index : stack) {
        const net::link_info link = host.link(index);
        if (link.has_xdp) {
            return "the XDP program on " + link.name;
        }
        if (link.kind == "openvswitch") {
            return "the flows of Open vSwitch";
        }
        has_bridge |= link.kind == "bridge";
        if (index == port_index) {
            continue;
        }
        if (std::ranges::count(with_tc, index) != 0) {
            return "the ingress qdisc of " + link.name;
        }
        lower.push_back(link.name);
    }
    // Only root can read their rules.
    for (const std::string module : {"ebtables", "xt_physdev"}) {
        if (has_bridge && access(("/sys/module/" + module).c_str(), F_OK) == 0) {
            return "rules of the kernel module " + module;
        }
    }
    return lower.empty() ? "" : table_below(lower, has_bridge);
}

}  // namespace diskhb::ringd
