// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/probe_senders.hpp"

#include <algorithm>
#include <utility>

#include "plugin/net/ip_prefix.hpp"

namespace diskhb::net {

void probe_senders::take(const std::vector<interface_address>& present,
                         const std::set<ip_address>& fixed) {
    fixed_ = fixed;
    for (const interface_address& each : std::exchange(addresses_, present)) {
        if (fixed.contains(each.address) &&
            !std::ranges::contains(present, each.address, &interface_address::address)) {
            addresses_.push_back(each);
        }
    }
}

std::optional<ip_address> probe_senders::toward(int interface_index,
                                                const ip_address& target) const {
    const auto rank = [&](const interface_address& each) {
        return std::pair(network_of(each.address, each.prefix_bits).contains(target),
                         fixed_.contains(each.address));
    };
    const interface_address* best = nullptr;
    for (const interface_address& each : addresses_) {
        if (each.interface_index == interface_index && each.address.family == target.family &&
            (best == nullptr || rank(each) > rank(*best))) {
            best = &each;
        }
    }
    return best == nullptr ? std::nullopt : std::optional(best->address);
}

std::optional<ip_address> probe_senders::asking_for(int interface_index,
                                                    const ip_address& target) const {
    constexpr ip_address on_link{ip_family::v6, {0xfe, 0x80}};
    return toward(interface_index, target.family == ip_family::v6 ? on_link : target);
}

}  // namespace diskhb::net
