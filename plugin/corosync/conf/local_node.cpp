// SPDX-License-Identifier: BSD-3-Clause
// Finds the local node in the nodelist, like find_local_node in exec/totemconfig.c
// of Corosync 3.1.7.
#include <ifaddrs.h>
#include <sys/utsname.h>

#include <algorithm>
#include <memory>

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::corosync {

namespace {

// Finds the first node whose name or ring0_addr matches.
template <class Predicate>
const conf_node* find_if_named(const corosync_conf& conf, Predicate matches) {
    const auto found = std::ranges::find_if(conf.nodes, [&](const conf_node& node) {
        return (!node.name.empty() && matches(node.name)) ||
               (!node.ring_address[0].empty() && matches(node.ring_address[0]));
    });
    return found == conf.nodes.end() ? nullptr : &*found;
}

}  // namespace

host_identity read_host_identity() {
    host_identity host;
    utsname names{};
    if (uname(&names) == 0) {
        host.node_name = names.nodename;
    }
    ifaddrs* list = nullptr;
    if (getifaddrs(&list) != 0) {
        return host;
    }
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(list, &freeifaddrs);
    for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (const auto address = entry->ifa_addr == nullptr
                                     ? std::nullopt
                                     : net::from_socket_address(entry->ifa_addr)) {
            host.addresses.push_back(*address);
        }
    }
    return host;
}

const conf_node* find_local_node(const corosync_conf& conf, const host_identity& host) {
    std::string name = host.node_name;
    while (true) {
        if (const auto* node =
                find_if_named(conf, [&](const auto& text) { return text == name; })) {
            return node;
        }
        const auto dot = name.rfind('.');
        if (dot == std::string::npos) {
            break;
        }
        name.erase(dot);
    }
    const auto has_host_name = [&](const std::string& text) {
        return text.substr(0, text.find('.')) == name;
    };
    const auto is_ours = [&](const std::string& text) {
        const auto numeric = net::parse_ip_address(text);
        const auto address = numeric ? numeric : net::resolve(text, conf.totem.ip_version);
        return address && std::ranges::contains(host.addresses, *address);
    };
    const auto* const node = find_if_named(conf, has_host_name);
    return node != nullptr ? node : find_if_named(conf, is_ours);
}

std::vector<net::ip_address> addresses_on_network(const corosync_conf& conf,
                                                  const std::vector<unsigned>& ring_links) {
    std::vector<net::ip_address> addresses;
    const auto* const node = find_local_node(conf, read_host_identity());
    for (unsigned link = 0; node != nullptr && link < node->ring_address.size(); ++link) {
        const bool is_ring = std::ranges::contains(ring_links, link);
        if (const auto& text = node->ring_address[link]; !is_ring && !text.empty()) {
            if (const auto address = net::resolve(text, conf.totem.ip_version)) {
                addresses.push_back(*address);
            }
        }
    }
    return addresses;
}

}  // namespace diskhb::corosync
