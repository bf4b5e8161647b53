// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/roll_call.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::ringd {

namespace {

// For all hosts together, since switches limit ARP.
constexpr unsigned steps_per_call = 2;
constexpr unsigned absent_after = 4;

// Unset for a host behind a router.
std::optional<net::witness> neighbour_at(const net::host_network& host, const peer_path& path) {
    const auto own =
        std::ranges::find(host.addresses, path.source, &net::interface_address::address);
    if (own == host.addresses.end() ||
        !net::network_of(own->address, own->prefix_bits).contains(path.address)) {
        return std::nullopt;
    }
    return host.witness_at(own->interface_index, path.address);
}

}  // namespace

void roll_call::step(port_watch& ports, const std::vector<peer_path>& paths) {
    const net::host_network* const host = ports.host();
    if (host == nullptr) {
        return;
    }
    ++steps_;
    auto former = std::exchange(unanswered_, {});
    for (std::size_t index = 0; index < paths.size(); ++index) {
        const peer_path& path = paths[index];
        const auto whom = neighbour_at(*host, path);
        unsigned& count = unanswered_[path.address];
        if (!host->has_carrier(host->with_address(path.source))) {
            count = absent_after;
        } else if (whom && !ports.has_answer_from({*whom})) {
            count = former[path.address];
            // port_watch would not ask a single host in each turn.
            const auto round = steps_per_call * std::max<std::size_t>(paths.size(), 2);
            if (steps_ % round == steps_per_call * index && ports.ask(*whom)) {
                count = std::min(count + 1, absent_after);
            }
        }
    }
}

bool roll_call::is_absent(const net::ip_address& address) const {
    const auto found = unanswered_.find(address);
    return found != unanswered_.end() && found->second == absent_after;
}

}  // namespace diskhb::ringd
