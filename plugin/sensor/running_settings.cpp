// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/running_settings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "plugin/config/knet_delay.hpp"

namespace diskhb::sensor {

namespace {

// Nodes and ports stay: node_list.hpp follows the former, and Corosync changes no port of a link.
corosync::corosync_conf conf_in_force(const ringd::daemon_config& config,
                                      const std::string& settings) {
    auto conf = corosync::parse_corosync_conf(settings, "cmap", corosync::is_encryption_enforced());
    conf.nodes = config.nodes;
    for (auto& node : conf.nodes) {
        node.votes = conf.number(fmt::format("votes.{}", node.node_id)).value_or(node.votes);
    }
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        conf.links[link].port = config.paths.links[link].port;
        conf.links[link].configured = std::ranges::any_of(
            conf.nodes, [&](const auto& node) { return !node.ring_address[link].empty(); });
    }
    return conf;
}

}  // namespace

// The text has the syntax of corosync.conf, with full paths as keys. The last value of a key wins.
std::string settings_of(const std::map<std::string, std::string>& values,
                        const std::vector<corosync::listed_node>& nodes) {
    constexpr std::string_view effective = "runtime.config.";
    std::string given;
    std::string in_force = "quorum.auto_tie_breaker: 0\n";
    for (const auto& [key, value] : values) {
        if (key.starts_with(effective)) {
            in_force += fmt::format("{}: {}\n", key.substr(effective.size()), value);
        } else if (key.ends_with(".atb_type")) {  // votequorum reads its key only at its start
            in_force += fmt::format("quorum.auto_tie_breaker: {:d}\n", value != "0");
        } else if (key != "totem.key" && value.find_first_of("{\n") == std::string::npos) {
            given += fmt::format("{}: {:.200}\n", key, value);
        }
    }
    for (const auto& node : nodes) {
        in_force += fmt::format("votes.{}: {}\n", node.node_id, node.votes);
    }
    return given + in_force;
}

ringd::daemon_config with_settings(ringd::daemon_config config, const toml::table& root,
                                   const std::string& settings) {
    if (settings.empty() || config.paths.has_host_list()) {
        return config;
    }
    const auto conf = conf_in_force(config, settings);
    const daemon::host_questions never_asked;
    ringd::nodelist_facts facts{conf, never_asked, config.node_id, {}};
    for (const auto& ring : config.rings) {
        facts.ring_links.insert(ring.link);
    }
    const std::string name = "diskhb.toml";
    auto paths = daemon::top_of(root, name).section("paths");
    paths.take_table("relay");
    config.paths = config::read_paths(paths, facts);
    if (!config.peers.ring.empty()) {
        config.peers.knet_delay = config::knet_delay_of(conf);
    }
    return config;
}

std::string timers_and_votes(const config::path_rules& rules) {
    constexpr std::array devices = {"no quorum device", "a quorum disk", "a QDevice"};
    return fmt::format("token {} ms, consensus {} ms, {} votes of nodes, {}", rules.token.count(),
                       rules.consensus.count(), rules.all_votes(),
                       devices.at(static_cast<std::size_t>(rules.arbiter)));
}

toml::table with_paths_of(const toml::table& loaded, toml::table now) {
    now.erase("paths");
    if (const auto* const paths = loaded.get_as<toml::table>("paths")) {
        now.insert("paths", *paths);
    }
    return now;
}

}  // namespace diskhb::sensor
