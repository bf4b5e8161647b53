// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/service_check.hpp"

#include <fmt/format.h>

#include "format/program_version.hpp"
#include "plugin/paths/keys/path_rules.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::health {

bool asks_for_standby(const std::string& rule) { return rule == "auto" || rule == "move"; }

std::vector<finding> check_services(const control::services_status& services, bool has_pacemaker,
                                    const cli::cib_agents& agents) {
    const auto danger = [&](const std::string& text, const char* fix) {
        return finding{finding::severity::advice, text, fix, "network"}.leaving(
            services.has_clients.value_or(false) ? protection::degraded : protection::full);
    };
    // A set-up has replaced the location rules by the key, which this node has lost since.
    if (services.rule.empty() && has_pacemaker && agents.has_placement &&
        !agents.has_former_rules) {
        return {danger("services would stay on this node if it lost its network",
                       "its diskhb.toml lacks the key services: run diskhb setup --apply")};
    }
    if (services.rule.empty()) {
        // An upgrade leaves the key `services` out. That must not change the state of a cluster.
        const bool strands_guests = services.has_ha_guests && !services.has_time_limit;
        if (!has_pacemaker && !strands_guests) {
            return {};
        }
        return {
            {finding::severity::note,
             has_pacemaker ? "a service without a location rule stays on a node that has lost "
                             "its network, and one with a rule can move needlessly"
                           : "HA does not recover the guests of a node that has lost its network",
             "when all nodes have version 0.6.0 or later, run diskhb setup --apply", "network"}};
    }
    if (!asks_for_standby(services.rule) || !services.would_move || !has_pacemaker ||
        services.has_standby_process) {
        return {};
    }
    return {danger(fmt::format("nothing would put this node into standby if it lost its network{}",
                               services.closes ? ", so the ring would close" : ""),
                   "run diskhb setup --apply, and let the resource diskhb-ring run there")};
}

std::vector<finding> service_notes(const control::services_status& services, bool has_pacemaker) {
    std::vector<finding> found;
    if (has_pacemaker && asks_for_standby(services.rule)) {
        found.push_back(
            {finding::severity::note,
             fmt::format("services = \"{}\" puts a node without network into standby, which can "
                         "delay a failover; new set-ups close the ring instead",
                         services.rule),
             "to change to that, run diskhb setup --no-standby --apply", "network"});
    }
    if (const auto why = services.no_evidence.value_or(""); !why.empty()) {
        found.push_back(
            {finding::severity::note,
             fmt::format("in a split, this node could not show that it reaches its "
                         "clients{}: {}",
                         services.closes.value_or(false) ? ", so the ring would close" : "", why),
             "", "network"});
    }
    return found;
}

std::vector<finding> check_older_nodes(const control::services_status& services,
                                       const std::vector<control::ring_status>& rings) {
    const bool only_closes = services.rule == "close";
    if (only_closes
            ? !services.closes.value_or(false)
            : !services.would_move || !(services.has_standby_process || services.has_ha_guests)) {
        return {};
    }
    const char* const needed = only_closes ? "0.6.0" : "0.4.0";
    for (const auto& ring : rings) {
        for (const auto& peer : ring.peers) {
            if (peer.state == "alive" && peer.program_version &&
                format::pack_version(peer.program_version->value_or("")) <
                    format::pack_version(needed)) {
                return {finding{
                    finding::severity::advice,
                    "services may stay on node " + cli::node_text(peer.node, peer.name) +
                        " if it loses its network, since its diskhb is older than " + needed,
                    "upgrade it, or go back on all nodes as the changelog says", "network"}
                            .leaving(protection::degraded)};
            }
        }
    }
    return {};
}

service_keys service_keys_in(const cli::host_config& config) {
    const auto paths = config.root["paths"];
    return {paths["services"].value_or(std::string()),
            paths["stop_deadline_s"].value<std::int64_t>(),
            paths["cut_off_after_s"].value<std::int64_t>()};
}

std::vector<finding> check_idle_keys(const service_keys& keys, bool is_proxmox) {
    const bool has_standby = asks_for_standby(keys.rule) && !is_proxmox;
    const bool closes = keys.rule == "close" || (asks_for_standby(keys.rule) && is_proxmox);
    std::vector<finding> found;
    const auto add = [&](const char* key, std::int64_t value) {
        found.push_back(
            {finding::severity::advice,
             fmt::format("{} = {} has no effect, since {}", key, value,
                         closes ? "the ring closes at once, and no node goes into standby"
                                : "no node goes into standby"),
             fmt::format("delete it from diskhb.toml{}",
                         is_proxmox ? "" : ", or run diskhb setup --standby --apply"),
             "configuration"});
    };
    if (keys.stop_deadline_s && !has_standby) {
        add("stop_deadline_s", *keys.stop_deadline_s);
    }
    // Without a mode, it still delays the attribute diskhb-cut-off.
    if (keys.cut_off_after_s && closes) {
        add("cut_off_after_s", *keys.cut_off_after_s);
    }
    return found;
}

}  // namespace diskhb::health
