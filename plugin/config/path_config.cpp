// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/path_config.hpp"

#include <fmt/format.h>

#include "plugin/ringd/choice/path_view.hpp"

namespace diskhb::ringd {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds block_lifetime_most{1000};
constexpr milliseconds knet_tick{200};  // KNET_THREADS_TIMERES

// The longest time from a failure of diskhbd until Corosync's token is back on a link that it was
// kept off: the block expires, knet gets its pongs, and totem sends the token again.
// knet pings on the first of its ticks after the interval. totem may hold the token before it is
// lost, which counts against the timeout.
milliseconds return_time(const corosync::totem_values& totem,
                         const corosync::knet_link& link) noexcept {
    const auto ticks =
        (milliseconds(link.ping_interval_ms) + knet_tick - milliseconds(1)) / knet_tick;
    return block_lifetime_most + (std::int64_t{link.pong_count} + 1) * ticks * knet_tick +
           knet_tick + milliseconds(totem.token_retransmit_ms) + milliseconds(totem.hold_ms);
}

void choose_avoidable(const nodelist_facts& facts, path_config& paths) {
    const corosync::totem_values& totem = facts.conf.totem;
    // knet uses no link whose last MTU probe has failed, and may probe again only many seconds
    // after the link has returned (libknet 1.25, threads_pmtud.c).
    if (totem.knet_mtu_bytes == 0) {
        paths.problems.emplace_back(
            "no link is avoided: Corosync might not return to it within the token while knet "
            "probes "
            "the MTU; set totem.knet_mtu to the network's MTU in corosync.conf on all nodes");
        return;
    }
    for (unsigned number = 0; number < corosync::link_count_max; ++number) {
        const corosync::knet_link& link = facts.conf.links[number];
        if (!link.configured || facts.ring_links.contains(number)) {
            continue;
        }
        const milliseconds needed = return_time(totem, link);
        if (link.transport != "udp") {
            paths.problems.push_back(
                fmt::format("link {} is never avoided: knet_transport is {}; set it to udp", number,
                            link.transport));
        } else if (needed > paths.rules.token) {
            paths.problems.push_back(
                fmt::format("link {} is never avoided: Corosync would need {} ms to return to it, "
                            "and the token "
                            "is {} ms; lower its knet_ping_interval, or raise the token",
                            number, needed.count(), totem.token_ms));
        } else {
            paths.rules.avoidable |= static_cast<link_set>(1U << number);
        }
    }
}

}  // namespace

path_config read_paths(daemon::toml_section section, const nodelist_facts& facts) {
    const corosync::corosync_conf& conf = facts.conf;
    path_config paths;
    paths.rules.node_id = facts.node_id;
    paths.rules.token = milliseconds(conf.totem.token_ms);
    for (const auto& node : conf.nodes) {
        paths.rules.votes[node.node_id] = node.votes;
        paths.names[node.node_id] = node.name;
    }
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        paths.links[link] = {conf.links[link].port,
                             milliseconds(conf.links[link].ping_interval_ms) + 3 * knet_tick};
    }

    paths.avoids_faulty_network = section.boolean("avoid_faulty_network", false);
    if (const auto seconds = section.integer("max_on_ring_s", 10, 86400)) {
        paths.rules.on_ring_most = std::chrono::seconds(*seconds);
    }
    section.refuse_unknown_keys();
    if (paths.avoids_faulty_network) {
        choose_avoidable(facts, paths);
    }
    // No error, so that nodes can be added and removed in any order.
    if (paths.rules.on_ring_most && conf.nodes.size() < 3) {
        paths.problems.emplace_back(
            "max_on_ring_s has no effect: of two nodes, neither knows which has lost the network");
    }
    if (conf.nodes.size() > path_view::entries_max + 1) {
        paths.problems.push_back(
            fmt::format("with more than {} nodes, they cannot tell each other about their paths",
                        path_view::entries_max + 1));
    }
    return paths;
}

std::string describe(const path_config& paths) {
    std::string text;
    if (paths.avoids_faulty_network) {
        text += "paths: Corosync is kept off a faulty network while the ring is good\n";
    }
    if (paths.rules.on_ring_most) {
        text += fmt::format("paths: this node leaves the ring after {} s without a network\n",
                            paths.rules.on_ring_most->count());
    }
    for (const std::string& problem : paths.problems) {
        text += fmt::format("paths: {}\n", problem);
    }
    return text;
}

}  // namespace diskhb::ringd
