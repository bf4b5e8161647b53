// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/roll_call.hpp"

#include <algorithm>

namespace diskhb::ringd {

namespace {

// For all hosts together, since switches limit ARP.
constexpr unsigned steps_per_call = 2;
constexpr unsigned steps_per_ping = 2;
// In missed probes. The note should reach the others by the time that the network counts as lost.
constexpr unsigned listen_after = 2;
constexpr unsigned unreached_after = network_judge::lost_after - 1;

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

void roll_call::step(port_watch& ports, const network_findings& findings) {
    std::erase_if(silent_, [&](const auto& each) {
        const auto found = findings.find(each.first);
        return found == findings.end() || found->second.verdict.missed < each.second.missed;
    });
    const net::host_network* const host = ports.host();
    std::vector<peer_path> undecided;
    for (const auto& [address, found] : findings) {
        if (host == nullptr || found.verdict.missed < listen_after) {
            continue;
        }
        silent_host& silent = silent_[address];
        silent.missed = found.verdict.missed;
        silent.listen({host->with_address(found.path.source), found.path.source, address});
        if (!found.verdict.is_proven || silent.signs.needs_calls()) {
            undecided.push_back(found.path);
        }
    }
    if (!undecided.empty()) {
        call(ports, *host, undecided);
    }
}

void roll_call::silent_host::listen(const net::host_listener::way& way) {
    const bool has_traffic = signs.needs_traffic() && (tcp.has_heard(way) || udp.has_heard(way));
    signs.step(pings.has_heard(way), has_traffic);
    if (!signs.needs_traffic()) {
        tcp.close();
        udp.close();
    }
    if (steps++ % steps_per_ping == 0) {
        pings.ping();
    }
}

void roll_call::call(port_watch& ports, const net::host_network& host,
                     const std::vector<peer_path>& paths) {
    // port_watch would not ask a single host in each turn.
    const auto turn = ++steps_ % (steps_per_call * std::max<std::size_t>(paths.size(), 2));
    for (std::size_t index = 0; index < paths.size(); ++index) {
        const peer_path& path = paths[index];
        const auto whom = neighbour_at(host, path);
        host_signs& signs = silent_.at(path.address).signs;
        if (!host.has_carrier(host.with_address(path.source))) {
            signs.take_lost_carrier();
        } else if (!whom || ports.has_answer_from({*whom})) {
            signs.take_answer();
        } else if (turn == steps_per_call * index && ports.ask(*whom)) {
            signs.take_call();
        }
    }
}

host_signs roll_call::signs_of(const net::ip_address& address) const {
    const auto found = silent_.find(address);
    return found == silent_.end() ? host_signs() : found->second.signs;
}

bool roll_call::is_reached(const network_finding& found) const {
    const host_signs signs = signs_of(found.path.address);
    return !signs.is_absent() && (signs.shows_network() || !found.verdict.is_proven ||
                                  found.verdict.missed < unreached_after);
}

}  // namespace diskhb::ringd
