// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/keys/path_config.hpp"

#include <fmt/format.h>

#include "plugin/notes/path_view.hpp"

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
            paths.problems.push_back(
                fmt::format("no packet of link {} is duplicated: {}", link, why));
        } else {
            paths.tapped |= static_cast<link_set>(1U << link);
        }
    }
}

// `choice` is "lowest", "highest", or begins with the id of a node.
std::uint32_t chosen_node(const std::string& choice, const path_rules& rules) {
    if (rules.votes.empty() || (choice != "lowest" && choice != "highest")) {
        return static_cast<std::uint32_t>(std::strtoul(choice.c_str(), nullptr, 10));
    }
    return choice == "lowest" ? rules.votes.begin()->first : rules.votes.rbegin()->first;
}

void find_arbiter(const corosync::corosync_conf& conf, path_config& paths) {
    path_rules& rules = paths.rules;
    const auto model = conf.find("quorum.device.model");
    if (conf.has_our_device()) {
        rules.arbiter = quorum_arbiter::disk;
    } else if (model) {
        const bool is_plain =
            model == "net" && conf.find("quorum.device.heuristics.mode").value_or("off") == "off";
        rules.arbiter = is_plain ? quorum_arbiter::qdevice : quorum_arbiter::qdevice_by_heuristics;
        rules.tie_winner =
            chosen_node(conf.find("quorum.device.net.tie_breaker").value_or("lowest"), rules);
        paths.qnetd_host = conf.find("quorum.device.net.host").value_or("");
        paths.qnetd = net::parse_ip_address(paths.qnetd_host);
        if (const auto port = conf.find("quorum.device.net.port")) {
            paths.qnetd_port = static_cast<std::uint16_t>(std::strtoul(port->c_str(), nullptr, 10));
        }
    } else if (conf.find("quorum.auto_tie_breaker") == "1") {
        rules.tie_winner =
            chosen_node(conf.find("quorum.auto_tie_breaker_node").value_or("lowest"), rules);
    }
}

void read_service_keys(daemon::toml_section& section, path_rules& rules) {
    if (const auto chosen = section.choice("services", {"auto", "move", "stay", "close"})) {
        rules.services = std::array{service_rule::by_host, service_rule::move, service_rule::stay,
                                    service_rule::close}
                             .at(*chosen);
    }
    if (const auto seconds = section.integer("cut_off_after_s", 1, 3600)) {
        rules.cut_off_after = std::chrono::seconds(*seconds);
    }
    rules.stop_deadline = std::chrono::seconds(
        section.integer("stop_deadline_s", rules.stop_deadline.count(), 1, 86400));
}

}  // namespace

std::string why_not_copied(const corosync::corosync_conf& conf, unsigned link) {
    if (conf.links[link].transport != "udp") {
        return fmt::format("knet_transport is {}; set it to udp", conf.links[link].transport);
    }
    // An encrypted MTU probe looks like data, and only knet's access list rejects its copy.
    if (conf.totem.crypto_cipher != "none" && conf.find("totem.block_unlisted_ips") == "no") {
        return "knet would believe the duplicate of an MTU probe; remove block_unlisted_ips from "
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
    read_service_keys(section, paths.rules);
    section.refuse_unknown_keys();
    find_arbiter(conf, paths);
    if (paths.avoids_faulty_network) {
        choose_tapped(facts, paths);
    }
    // No error, so that nodes can be added and removed in any order.
    if (paths.rules.on_ring_most && conf.nodes.size() < 3 &&
        paths.rules.arbiter == quorum_arbiter::none && paths.rules.tie_winner == 0) {
        paths.problems.emplace_back(
            "max_on_ring_s has no effect: one of two nodes can leave only with a quorum disk or a "
            "QDevice");
    }
    if (conf.nodes.size() > path_view::entries_max + 1) {
        paths.problems.push_back(
            fmt::format("with more than {} nodes, they cannot tell each other about their paths",
                        path_view::entries_max + 1));
    }
    return paths;
}

path_config read_host_paths(daemon::toml_section section, const nodelist_facts& facts) {
    for (const char* const key :
         {"avoid_faulty_network", "cut_off_after_s", "max_on_ring_s", "relay", "stop_deadline_s"}) {
        if (section.has(key)) {
            section.fail(key, "needs Corosync; delete this key, or [cluster]");
        }
    }
    path_config paths = read_paths(section, facts);
    if (paths.rules.services == service_rule::close) {
        section.fail("services", "\"close\" needs Corosync; write \"auto\" or \"stay\"");
    }
    paths.host_services = section.has("services") ? paths.rules.services : service_rule::by_host;
    paths.rules.services = service_rule::stay;  // no manager could be asked to move them
    return paths;
}

std::string describe(const path_config& paths) {
    std::string text;
    if (paths.host_services.value_or(service_rule::stay) != service_rule::stay) {
        text += "paths: the ring joins the hosts only if none could go on without it\n";
    }
    if (paths.avoids_faulty_network) {
        text +=
            "paths: Corosync's packets are duplicated to the ring while the network loses them\n";
    }
    if (paths.rules.on_ring_most) {
        text += fmt::format("paths: this node leaves the ring after {} s without a network\n",
                            paths.rules.on_ring_most->count());
    }
    if (paths.rules.services == service_rule::close) {
        text += "paths: the ring closes in a split, unless it is shown to harm no client\n";
    }
    if (paths.rules.moves_services()) {
        text += fmt::format(
            "paths: cut off for {} ms, this node gives up its services within {} s{}\n",
            paths.rules.cut_off_wait().count(), paths.rules.stop_deadline.count(),
            paths.rules.services == service_rule::move ? "" : ", unless clients still reach it");
    }
    for (const std::string& problem : paths.problems) {
        text += fmt::format("paths: {}\n", problem);
    }
    return text;
}

}  // namespace diskhb::ringd
