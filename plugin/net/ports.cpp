// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/ports.hpp"

#include <algorithm>

namespace diskhb::net {

namespace {

// The ports of guests keep a bridge up, but lead nowhere. A veth is the way out only in a
// container.
int outwardness(const link_info& link) {
    return link.kind == "tun" ? 0 : link.kind == "veth" ? 1 : 2;
}

std::vector<int> lower_links(const std::vector<link_info>& links, const link_info& upper) {
    if (upper.parent != 0 && upper.kind.ends_with("vlan")) {
        return {upper.parent};
    }
    std::vector<int> found;
    int best = 0;
    for (const link_info& each : links) {
        if (each.master == upper.index && outwardness(each) >= best) {
            found.resize(outwardness(each) > best ? 0 : found.size());
            best = outwardness(each);
            found.push_back(each.index);
        }
    }
    return found;
}

std::set<int> ports_below(const std::vector<link_info>& links, int index, bool needs_carrier) {
    std::set<int> ports;
    std::set<int> seen;
    for (std::vector<int> open{index}; !open.empty();) {
        const auto link = std::ranges::find(links, open.back(), &link_info::index);
        open.pop_back();
        if (link == links.end() || (needs_carrier && !link->has_carrier) ||
            !seen.insert(link->index).second) {
            continue;
        }
        const auto lower = lower_links(links, *link);
        open.insert(open.end(), lower.begin(), lower.end());
        if (lower.empty()) {
            ports.insert(link->index);
        }
    }
    return ports;
}

}  // namespace

int host_ports::named(const std::string& name) const {
    const auto found = std::ranges::find(links, name, &link_info::name);
    return found == links.end() ? 0 : found->index;
}

int host_ports::with_address(const ip_address& address) const {
    const auto found = std::ranges::find(addresses, address, &interface_address::address);
    return found == addresses.end() ? 0 : found->interface_index;
}

int host_ports::with_network_of(const ip_address& address) const {
    interface_address best;
    for (const interface_address& each : addresses) {
        if (each.prefix_bits >= best.prefix_bits &&
            network_of(each.address, each.prefix_bits).contains(address)) {
            best = each;
        }
    }
    return best.interface_index;
}

std::string host_ports::name_of(int index) const {
    const auto found = std::ranges::find(links, index, &link_info::index);
    return found == links.end() ? std::string() : found->name;
}

bool host_ports::has_carrier(int index) const { return !ports_below(links, index, true).empty(); }

bool host_ports::share_a_port(int one, int other) const {
    const auto ports = ports_below(links, one, false);
    return std::ranges::find_first_of(ports, ports_below(links, other, false)) != ports.end();
}

}  // namespace diskhb::net
