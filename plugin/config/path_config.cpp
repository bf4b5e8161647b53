// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/path_config.hpp"

#include <fmt/format.h>

#include "plugin/notes/path_view.hpp"

namespace diskhb::config {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds knet_tick{200};  // KNET_THREADS_TIMERES

void choose_tapped(const ringd::nodelist_facts& facts, path_config& paths) {
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if (!facts.conf.links[link].configured || facts.ring_links.contains(link)) {
            continue;
        }
        if (const auto why = why_not_copied(facts.conf, link); why.empty()) {
            paths.tapped |= static_cast<notes::link_set>(1U << link);
        } else if (paths.must_avoid_faulty_network) {
            paths.problems.push_back(
                fmt::format("no packet of link {} is duplicated: {}", link, why));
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
        rules.arbiter = quorum_arbiter::qdevice;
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

// Files of version 0.6.0 may have keys and values of its standby. They must stop no daemon.
service_rule read_service_rule(daemon::toml_section& section) {
    using enum service_rule;
    const auto chosen = section.choice("services", {"close", "move", "stay", "auto"});
    const service_rule written = chosen ? std::array{close, move, stay, close}.at(*chosen) : unset;
    (void)section.integer("cut_off_after_s", 1, 3600);
    (void)section.integer("stop_deadline_s", 1, 86400);
    // Whoever has limited the time on the ring wants a failover.
    const bool has_limit = section.integer("max_on_ring_s", 10, 86400).has_value();
    return has_limit && written != move ? close : written;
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

path_config read_paths(daemon::toml_section section, const ringd::nodelist_facts& facts) {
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

    paths.avoids_faulty_network = section.boolean("avoid_faulty_network", true);
    paths.must_avoid_faulty_network =
        paths.avoids_faulty_network && section.has("avoid_faulty_network");
    paths.rules.services = read_service_rule(section);
    paths.client_networks = section.texts("client_networks").value_or(std::vector<std::string>());
    section.refuse_unknown_keys();
    find_arbiter(conf, paths);
    if (paths.avoids_faulty_network) {
        choose_tapped(facts, paths);
    }
    if (conf.nodes.size() > notes::path_view::entries_max + 1) {
        paths.problems.push_back(
            fmt::format("with more than {} nodes, they cannot tell each other about their paths",
                        notes::path_view::entries_max + 1));
    }
    return paths;
}

path_config read_host_paths(daemon::toml_section section, const ringd::nodelist_facts& facts) {
    for (const char* const key : {"avoid_faulty_network", "client_networks", "cut_off_after_s",
                                  "max_on_ring_s", "relay", "stop_deadline_s"}) {
        if (section.has(key)) {
            section.fail(key, "needs Corosync; delete this key, or [cluster]");
        }
    }
    path_config paths = read_paths(section, facts);
    if (section.text("services") == "close") {
        section.fail("services", "\"close\" needs Corosync; write \"auto\" or \"stay\"");
    }
    paths.avoids_faulty_network = false;
    paths.tapped = 0;
    paths.host_services =
        paths.rules.services == service_rule::stay ? service_rule::stay : service_rule::unset;
    paths.rules.services = service_rule::stay;  // no manager could be asked to move them
    return paths;
}

std::string describe(const path_config& paths) {
    std::string text;
    if (paths.host_services.value_or(service_rule::stay) != service_rule::stay) {
        text += "paths: the ring joins the hosts only if none could go on without it\n";
    }
    if (paths.tapped != 0 || paths.must_avoid_faulty_network) {
        text +=
            "paths: Corosync's packets are duplicated to the ring while the network loses them\n";
    }
    if (paths.rules.may_close()) {
        text += fmt::format(
            "paths: the ring closes in a split, unless it is shown to harm no client{}\n",
            paths.rules.services == service_rule::move ? " without a relay" : "");
    }
    for (const std::string& problem : paths.problems) {
        text += fmt::format("paths: {}\n", problem);
    }
    return text;
}

}  // namespace diskhb::config
