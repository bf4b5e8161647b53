// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/widest_routes.hpp"

namespace diskhb::net {

void widest_routes::add(const prefix_route& route) {
    by_bits& kept = kept_[{route.interface_index, route.destination.address.family}];
    if (kept.size() == kept_most) {
        abridged_.insert(route.interface_index);
        const auto narrowest = std::prev(kept.end());
        if (narrowest->first <= route.destination.bits) {
            return;
        }
        kept.erase(narrowest);
    }
    kept.emplace(route.destination.bits, route);
}

std::vector<prefix_route> widest_routes::all() const {
    std::vector<prefix_route> found;
    for (const auto& [where, kept] : kept_) {
        for (const auto& [bits, route] : kept) {
            found.push_back(route);
        }
    }
    return found;
}

}  // namespace diskhb::net
