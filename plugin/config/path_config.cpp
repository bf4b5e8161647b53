// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/path_config.hpp"

#include <fmt/format.h>

#include "plugin/rules/path_view.hpp"

namespace diskhb::ringd {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds knet_tick{200};  // KNET_THREADS_TIMERES

void choose_tapped(const nodelist_facts& facts, path_config& paths) {
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if (!facts.conf.links[link].configured || facts.ring_links.contains(link)) {
            continue;
        }
        if (const auto why = why_not_copied(facts.conf, link); !why.empty()) {
            paths.problems.push_back(fmt::format("no packet of link {} is copied: {}", link, why));
        } else {
            paths.tapped |= static_cast<link_set>(1U << link);
        }
    }
}

}  // namespace

std::string why_not_copied(const corosync::corosync_conf& conf, unsigned link) {
    if (conf.links[link].transport != "udp") {
        return fmt::format("knet_transport is {}; set it to udp", conf.links[link].transport);
    }
    // An encrypted MTU probe looks like data, and only knet's access list rejects its copy.
    if (conf.totem.crypto_cipher != "none" && conf.find("totem.block_unlisted_ips") == "no") {
        return "knet would believe the copy of an MTU probe; remove block_unlisted_ips from "
               "corosync.conf";
    }
    return {};
}

path_config read_paths(daemon::toml_section section, const nodelist_facts& facts) {
    const corosync::corosync_conf& conf = facts.conf;
    path_config paths;
    paths.rules.node_id = facts.node_id;
    paths.rules.token = milliseconds(conf.totem.token_ms);
    paths.rules.consensus = milliseconds(conf.totem.consensus_ms);
    for (const auto& node : conf.nodes) {
        paths.rules.votes[node.node_id] = node.votes;
        paths.names[node.node_id] = node.name;
    }
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        paths.links[link] = {conf.links[link].port,
                             milliseconds(conf.links[link].ping_interval_ms) + 3 * knet_tick,
                             milliseconds(conf.links[link].ping_timeout_ms)};
    }
    paths.knet = {0, conf.totem.encrypted(), conf.totem.crypto_cipher != "none",
                  conf.totem.hash_bytes(), 0};

    paths.avoids_faulty_network = section.boolean("avoid_faulty_network", false);
    if (const auto seconds = section.integer("max_on_ring_s", 10, 86400)) {
        paths.rules.on_ring_most = std::chrono::seconds(*seconds);
    }
    section.refuse_unknown_keys();
    if (paths.avoids_faulty_network) {
        choose_tapped(facts, paths);
    }
    // No error, so that nodes can be added and removed in any order.
    if (paths.rules.on_ring_most && conf.nodes.size() < 3 && !conf.has_our_device()) {
        paths.problems.emplace_back(
            "max_on_ring_s has no effect: one of two nodes can leave only with a quorum disk");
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
        text += "paths: Corosync's packets are copied to the ring while the network loses them\n";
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
