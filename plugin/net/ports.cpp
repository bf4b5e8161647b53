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

int host_ports::with_address(const ip_address& address) const {
    const auto found = std::ranges::find(addresses, address, &interface_address::address);
    return found == addresses.end() ? 0 : found->interface_index;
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

}  // namespace diskhb::net
