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

}  // namespace

std::set<int> host_ports::with_address(const ip_address& address) const {
    std::set<int> found;
    for (const interface_address& each : addresses) {
        if (each.address == address) {
            found.insert(each.interface_index);
        }
    }
    return found;
}

bool host_ports::is_meshed(const ip_address& address, int index) const {
    return std::ranges::any_of(with_address(address),
                               [&](int other) { return other != index && link(other).mac; });
}

bool host_ports::has_nic(int bridge_index) const {
    return std::ranges::any_of(links, [&](const link_info& each) {
        return each.master == bridge_index && each.kind != "tun" && each.kind != "veth";
    });
}

link_info host_ports::link(int index) const {
    const auto found = std::ranges::find(links, index, &link_info::index);
    return found == links.end() ? link_info() : *found;
}

std::set<int> host_ports::stack_of(int index) const {
    std::set<int> seen;
    for (std::vector<int> open{index}; !open.empty();) {
        const link_info next = link(open.back());
        open.pop_back();
        if (next.index != 0 && seen.insert(next.index).second) {
            std::ranges::copy(lower_links(links, next), std::back_inserter(open));
        }
    }
    return seen;
}

bool host_ports::has_carrier(int index) const {
    host_ports lit{links, {}};
    std::erase_if(lit.links, [stack = stack_of(index)](const link_info& each) {
        return !each.has_carrier || !stack.contains(each.index);
    });
    return std::ranges::any_of(lit.stack_of(index),
                               [&](int each) { return lower_links(links, link(each)).empty(); });
}

bool host_ports::has_carrier(const ip_address& address) const {
    return std::ranges::any_of(with_address(address), [&](int each) { return has_carrier(each); });
}

}  // namespace diskhb::net
