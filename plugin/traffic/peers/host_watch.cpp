// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/host_watch.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::traffic {

namespace {

// False only on evidence, and a little before the probes call the network lost: the note should
// have reached the others by then.
bool is_reached(const sensor::network_verdict& verdict, const sensor::host_signs& signs) {
    return !signs.is_absent() && (signs.shows_network() || !verdict.is_proven ||
                                  verdict.missed < sensor::network_judge::lost_after - 1);
}

}  // namespace

node_note host_watch::compare(sensor::snapshot seen,
                              const std::map<std::uint32_t, node_note>& notes,
                              const std::set<net::ip_address>& confirmed) {
    seen_ = std::move(seen);
    const sensor::network_findings& findings = seen_.peers->addresses;
    const auto answers = [](const auto& each) {
        return each.second.verdict.answered >= sensor::network_judge::steady;
    };
    own_.port = gateway_.step(seen_.own->summary.port, std::ranges::all_of(findings, answers));
    own_.has_lost_other_network = seen_.own->summary.has_lost_other_network;
    // A sealed volume hides a late note, so the last one stands.
    std::erase_if(others_, [&](const auto& each) { return !notes.contains(each.first); });
    for (const auto& [node_id, note] : notes) {
        if (const auto standing = parse_host_standing(note.bytes())) {
            others_[node_id] = *standing;
        }
    }
    std::size_t reached = config_.nodes.size();
    bool would_join_all = others_.size() + 1 == config_.nodes.size();
    unsigned silent_for = sensor::network_judge::forget_after;
    for (const auto& [address, found] : findings) {
        if (found.path.link && !is_reached(found.verdict, seen_.signs_of(address))) {
            --reached;
            would_join_all &= confirmed.contains(address);
            silent_for = std::min(silent_for, found.verdict.missed);
        }
    }
    own_.share = share_of(reached, config_.nodes.size());
    own_.keeps_services = config_.paths.host_services == config::service_rule::stay;
    std::vector hosts{own_};
    for (const auto& [node_id, standing] : others_) {
        hosts.push_back(standing);
    }
    may_join_ = may_join(hosts, would_join_all, silent_for);
    return encode(own_);
}

void host_watch::add_facts(const net::ip_address& address, ringd::peer_facts& facts) const {
    const sensor::host_signs signs = seen_.signs_of(address);
    if (signs.is_absent()) {
        facts.link = ringd::link_view::down;
    }
    if (signs.shows_network()) {
        facts.ban = ringd::ring_ban::network_works;
    } else if (!may_join_) {
        facts.ban = ringd::ring_ban::failover;
    }
}

bool host_watch::has_other_rule(std::uint32_t node_id) const {
    const auto found = others_.find(node_id);
    return found != others_.end() && found->second.keeps_services != own_.keeps_services;
}

}  // namespace diskhb::traffic
