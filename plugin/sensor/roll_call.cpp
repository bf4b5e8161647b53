// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/roll_call.hpp"

#include <algorithm>

namespace diskhb::sensor {

namespace {

// For all hosts together, since switches limit ARP.
constexpr unsigned steps_per_call = 2;
constexpr unsigned steps_per_ping = 2;
// In missed probes. The note should reach the others by the time that the network counts as lost.
constexpr unsigned listen_after = 2;

// Unset for a host behind a router, and in a mesh, where it may be behind another port.
std::optional<int> interface_to(const net::host_network& host, const ringd::peer_path& path) {
    const auto own =
        std::ranges::find(host.addresses, path.source, &net::interface_address::address);
    if (host.with_address(path.source).size() != 1 ||
        !net::network_of(own->address, own->prefix_bits).contains(path.address) ||
        !host.link(own->interface_index).mac) {
        return std::nullopt;
    }
    return own->interface_index;
}

}  // namespace

std::map<net::ip_address, host_signs> roll_call::step(const net::host_network& host,
                                                      const network_findings& findings,
                                                      std::span<const answer> answers,
                                                      question_list& questions) {
    std::erase_if(silent_, [&](const auto& each) {
        const auto found = findings.find(each.first);
        return found == findings.end() || found->second.verdict.missed < each.second.missed;
    });
    std::vector<ringd::peer_path> undecided;
    for (const auto& [address, found] : findings) {
        if (found.verdict.missed < listen_after) {
            continue;
        }
        silent_host& silent = silent_[address];
        silent.missed = found.verdict.missed;
        const auto homes = host.with_address(found.path.source);
        silent.listen({homes.empty() ? 0 : *homes.begin(), found.path.source, address});
        if (!found.verdict.is_proven || silent.signs.needs_calls()) {
            undecided.push_back(found.path);
        }
    }
    if (!undecided.empty()) {
        call(host, undecided, answers, questions);
    }
    std::map<net::ip_address, host_signs> found;
    for (const auto& [address, each] : silent_) {
        found.emplace(address, each.signs);
    }
    return found;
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

void roll_call::call(const net::host_network& host, const std::vector<ringd::peer_path>& paths,
                     std::span<const answer> answers, question_list& questions) {
    // A single host is not asked in each turn.
    const auto turn = ++steps_ % (steps_per_call * std::max<std::size_t>(paths.size(), 2));
    for (std::size_t index = 0; index < paths.size(); ++index) {
        const ringd::peer_path& path = paths[index];
        const auto interface = interface_to(host, path);
        const bool has_answer = std::ranges::any_of(answers, [&](const answer& each) {
            return each.kind == question_kind::arp && each.address == path.address &&
                   !host.is_local(each.interface_index, each.mac);
        });
        host_signs& signs = silent_.at(path.address).signs;
        if (!host.has_carrier(path.source)) {
            signs.take_lost_carrier();
        } else if (!interface || has_answer) {
            signs.take_answer();
        } else if (turn == steps_per_call * index) {
            questions.add({question_kind::arp, *interface, path.address});
            signs.take_call();
        }
    }
}

}  // namespace diskhb::sensor
