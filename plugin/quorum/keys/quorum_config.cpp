// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/keys/quorum_config.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <iomanip>
#include <sstream>

#include "device/same_place.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/quorum/keys/sbd_settings.hpp"

namespace diskhb::quorumd {

namespace {

using corosync::conf_node;
using corosync::corosync_conf;
using daemon::toml_section;

// Maximum for configured times. Larger than any sensible value, but small enough that sums do not
// overflow.
constexpr std::int64_t duration_ms_max = 600000;
constexpr std::int64_t heuristics_interval_ms_max = 86400000;
constexpr std::size_t commands_max = 32;
constexpr std::array heuristics_modes = {"off", "sync", "on"};  // by heuristics_config::when
constexpr std::uint32_t votes_max = 1000000;
static_assert(corosync::node_count_max == format::slots_max);

milliseconds find_ms(const corosync_conf& conf, std::string_view path, milliseconds fallback) {
    const auto value = conf.number(path, duration_ms_max);
    return value ? milliseconds(*value) : fallback;
}

device_config read_device(const corosync_conf& conf) {
    device_config device;
    device.provider = conf.find("quorum.provider").value_or("");
    device.model = conf.find("quorum.device.model").value_or("");
    device.votes = conf.number("quorum.device.votes", votes_max)
                       .value_or(static_cast<unsigned>(conf.nodes.size()) - 1);
    device.timeout = find_ms(conf, "quorum.device.timeout", device.timeout);
    device.sync_timeout = find_ms(conf, "quorum.device.sync_timeout", device.sync_timeout);
    for (const char* key :
         {"two_node", "auto_tie_breaker", "last_man_standing", "allow_downscale"}) {
        if (conf.number(fmt::format("quorum.{}", key), votes_max).value_or(0) != 0) {
            device.conflicts.emplace_back(key);
        }
    }
    device.expected_votes = conf.number("quorum.expected_votes", votes_max);
    for (const conf_node& node : conf.nodes) {
        if (node.votes != 1) {
            device.unequal_nodes.push_back(node.node_id);
        }
    }
    return device;
}

tie_breaker read_ties(toml_section& section, const corosync_conf& conf) {
    tie_breaker ties;
    if (section.has_array("tie_breaker")) {
        const auto list = section.integers("tie_breaker", 1, UINT32_MAX);
        ties.by = tie_breaker::rule::list;
        for (const auto node_id : *list) {
            if (conf.find_node(static_cast<std::uint32_t>(node_id)) == nullptr) {
                section.fail("tie_breaker",
                             fmt::format("{} has no node with id {}", conf.path, node_id));
            }
            if (std::ranges::contains(ties.list, node_id)) {
                section.fail("tie_breaker", fmt::format("lists node {} twice", node_id));
            }
            ties.list.push_back(static_cast<std::uint32_t>(node_id));
        }
        if (ties.list.empty()) {
            section.fail("tie_breaker", "lists no nodes");
        }
        return ties;
    }
    const auto word = section.text("tie_breaker").value_or("lowest");
    if (word != "lowest" && word != "highest") {
        section.fail("tie_breaker", "must be \"lowest\", \"highest\" or a list of node ids");
    }
    ties.by = word == "lowest" ? tie_breaker::rule::lowest : tie_breaker::rule::highest;
    return ties;
}

struct ring_volumes {
    std::vector<std::string> shared;  // used if [quorum] does not name any
    // Volumes that only some nodes write to, and their replicas: a lease on these would be valid at
    // one site only.
    std::vector<std::string> replicated;
};

ring_volumes volumes_of_rings(const toml::table& root) {
    ring_volumes all;
    for (const auto& ring : cli::ring_volumes_in(root)) {
        const auto rest = ring.written.begin() + (ring.is_shared ? 1 : 0);
        all.shared.insert(all.shared.end(), ring.written.begin(), rest);
        all.replicated.insert(all.replicated.end(), rest, ring.written.end());
        all.replicated.append_range(ring.received);
    }
    return all;
}

// A volume of its own may be unsealed beside sealed rings.
bool is_on_sealed_rings(const quorum_config& config, const toml::table& root,
                        const quorum_host& host) {
    const auto is_of_ring = [shared = volumes_of_rings(root).shared](const std::string& volume) {
        return std::ranges::contains(shared, volume);
    };
    return daemon::were_rings_sealed(root, host.was_sealed) &&
           std::ranges::all_of(config.volumes, is_of_ring) &&
           std::ranges::all_of(config.new_volumes, is_of_ring);
}

// Returns the shared volumes of the rings if the key is missing.
std::vector<std::string> read_volumes(toml_section& section, const char* key,
                                      const ring_volumes& rings) {
    const bool is_given = section.has(key);
    if (is_given && !section.has_array(key)) {
        section.fail(key, "must be a list of 1, 3 or 5 paths");
    }
    const auto volumes = section.texts(key).value_or(rings.shared);
    if (volumes.size() != 1 && volumes.size() != 3 && volumes.size() != 5) {
        section.fail(key, fmt::format("{} {} volumes; there must be 1, 3 or 5, so that a majority "
                                      "remains when one (of 3) or two (of 5) are lost{}",
                                      is_given ? "lists" : "the rings have", volumes.size(),
                                      is_given ? "" : ": list them in 'volumes'"));
    }
    for (const auto& path : volumes) {
        if (std::ranges::any_of(rings.replicated, [&](const auto& each) {
                return device::is_same_place(path, each);
            })) {
            section.fail(
                key,
                path +
                    " is a ring's send volume, or a copy of one: nodes at other sites do not write "
                    "to it, so both sites could be quorate; use volumes that all nodes can reach");
        }
        if (!path.starts_with('/')) {
            section.fail(key, path + " must be an absolute path, preferably under /dev/disk/by-id");
        }
        if (std::ranges::count(volumes, path) > 1) {
            section.fail(
                key,
                fmt::format(
                    "lists {} twice: a majority requires different volumes; list each volume once",
                    path));
        }
    }
    return volumes;
}

std::vector<std::string> read_new_volumes(toml_section& section, const ring_volumes& rings) {
    section.take_table("new_volumes");
    if (!section.has("new_volumes")) {
        return {};
    }
    if (!section.has("volumes")) {
        section.fail("new_volumes",
                     "requires 'volumes' to list the current quorum volumes: the default (the "
                     "rings' volumes) may change");
    }
    return read_volumes(section, "new_volumes", rings);
}

void take_ms(toml_section& section, std::string_view key, milliseconds& target,
             std::int64_t maximum = duration_ms_max) {
    if (const auto value = section.integer(key, 0, maximum); value) {
        target = milliseconds(*value);
    }
}

milliseconds detection_of(const corosync_conf& conf) {
    return milliseconds(conf.totem.token_ms) + milliseconds(conf.totem.consensus_ms);
}

std::vector<cluster_node> nodes_in(const corosync_conf& conf) {
    std::vector<cluster_node> nodes;
    for (const conf_node& each : conf.nodes) {
        nodes.push_back({each.node_id, each.name});
    }
    return nodes;
}

timings read_timings(toml_section& section, const corosync_conf& conf, const device_config& device,
                     const quorum_host& host) {
    timings times;
    take_ms(section, "interval_ms", times.interval);
    take_ms(section, "drop_ms", times.drop);
    take_ms(section, "take_ms", times.take);
    take_ms(section, "settle_ms", times.settle);
    take_ms(section, "margin_ms", times.margin);
    times.device_timeout = device.timeout;
    times.sync_timeout = device.sync_timeout;
    times.detection = detection_of(conf);
    times.watchdog = host.sbd_watchdog();
    return complete(times);
}

// Splits a command line at whitespace. A word containing whitespace must be in double quotes,
// within which a backslash escapes the next character.
std::vector<std::string> split_words(const std::string& line) {
    std::vector<std::string> words;
    std::istringstream input(line);
    for (std::string word; input >> std::quoted(word);) {
        words.push_back(word);
    }
    return words;
}

std::vector<heuristic> read_commands(toml_section section) {
    std::vector<heuristic> commands;
    for (const auto& key : section.keys()) {
        heuristic command{key, split_words(section.required_text(key))};
        if (command.words.empty() || !command.words.front().starts_with('/')) {
            section.fail(key, "must begin with the absolute path of a program");
        }
        commands.push_back(std::move(command));
    }
    if (commands.size() > commands_max) {
        section.fail(
            "", fmt::format("has {} commands; the maximum is {}", commands.size(), commands_max));
    }
    return commands;
}

heuristics_config read_heuristics(toml_section section, const device_config& device) {
    using when = heuristics_config::when;
    heuristics_config config;
    config.mode = static_cast<when>(
        section.choice("mode", {heuristics_modes.begin(), heuristics_modes.end()}).value_or(0));
    config.interval = 3 * device.timeout;
    config.timeout = device.timeout / 2;
    config.sync_timeout = device.sync_timeout / 2;
    take_ms(section, "interval_ms", config.interval, heuristics_interval_ms_max);
    take_ms(section, "timeout_ms", config.timeout);
    take_ms(section, "sync_timeout_ms", config.sync_timeout);
    for (const auto& [key, value] :
         {std::pair("interval_ms", config.interval), std::pair("timeout_ms", config.timeout),
          std::pair("sync_timeout_ms", config.sync_timeout)}) {
        if (value < milliseconds(1)) {
            section.fail(key, "must not be 0");
        }
    }
    config.commands = read_commands(section.section("commands", "[quorum.heuristics.commands]"));
    section.refuse_unknown_keys();
    if (config.mode != when::off && config.commands.empty()) {
        section.fail("mode", "there is no command in [quorum.heuristics.commands]");
    }
    return config;
}

}  // namespace

const char* name_of(heuristics_config::when mode) noexcept {
    return heuristics_modes[static_cast<std::size_t>(mode)];
}

bool has_plan(const std::string& conf_path) {
    std::error_code ignored;
    return std::filesystem::exists(conf_path + planned_suffix, ignored);
}

quorum_host real_quorum_host() {
    quorum_host host{daemon::real_host(), [] { return watchdog_of(sbd_settings()); }};
    host.corosync_conf = [](const std::string& path) {
        auto conf = corosync::read_corosync_conf(path);
        if (!conf.has_our_device() && has_plan(path)) {
            conf = corosync::read_corosync_conf(path + planned_suffix);
            conf.path = path;
        }
        return conf;
    };
    return host;
}

quorum_config parse_quorum_config(std::string_view text, const std::string& path,
                                  const quorum_host& host) {
    return config_in(daemon::parse_toml(text, path), path, host);
}

quorum_config config_in(const toml::table& root, const std::string& path, const quorum_host& host) {
    auto section = daemon::top_of(root, path).section("quorum");
    if (!root.contains("quorum")) {
        throw setup_error(
            exit_config,
            fmt::format("{}: table [quorum] is missing; add it, or disable diskhb-quorumd", path));
    }
    const auto conf = daemon::read_cluster(root, path, host);
    const auto& local = daemon::local_node(conf, host);
    quorum_config config;
    config.path = path;
    config.corosync_conf_path = conf.path;
    config.control_socket = daemon::read_socket(section, control::quorum_socket_default);
    config.cluster_name = conf.totem.cluster_name;
    config.node_id = local.node_id;
    config.node_name = local.name;
    config.nodes = nodes_in(conf);
    const auto rings = volumes_of_rings(root);
    config.volumes = read_volumes(section, "volumes", rings);
    config.new_volumes = read_new_volumes(section, rings);
    config.key = daemon::key_in(root, path, is_on_sealed_rings(config, root, host));
    config.how =
        section.choice("mode", {name_of(mode::last_man_standing), name_of(mode::tie_breaker)}) == 1U
            ? mode::tie_breaker
            : mode::last_man_standing;
    config.ties = read_ties(section, conf);
    config.score = static_cast<std::uint32_t>(section.integer("score", 0, 0, score_max));
    config.device = read_device(conf);
    config.times = read_timings(section, conf, config.device, host);
    config.heuristics =
        read_heuristics(section.section("heuristics", "[quorum.heuristics]"), config.device);
    section.refuse_unknown_keys();
    config.settings = settings_in(root);
    std::erase_if(config.settings, [](const auto& each) {
        return !config::is_read_by(config::program::quorumd, each.first);
    });
    return config;
}

quorum_config read_quorum_config(const std::string& path, const quorum_host& host) {
    return parse_quorum_config(daemon::read_text(path), path, host);
}

quorum_config with_nodes_of_now(const quorum_config& config, const quorum_host& host) {
    const auto conf = host.corosync_conf(config.corosync_conf_path);
    if (conf.find_node(config.node_id) == nullptr) {
        throw setup_error(exit_config,
                          fmt::format("{}: node id {}, the id of this node, is not in the nodelist",
                                      conf.path, config.node_id));
    }
    quorum_config fresh = config;
    fresh.nodes = nodes_in(conf);
    fresh.device = read_device(conf);
    fresh.times.detection = detection_of(conf);
    return fresh;
}

control::quorum_timings status_of(const timings& times) {
    return {times.interval.count(),       times.drop.count(),         times.take.count(),
            times.settle.count(),         times.margin.count(),       times.answer.count(),
            times.device_timeout.count(), times.sync_timeout.count(), recovery_max(times).count(),
            times.detection.count()};
}

config::settings default_settings() {
    const auto number = [](auto value) { return std::to_string(value); };
    const timings times;
    return {{"quorum.drop_ms", number(times.drop.count())},
            {"quorum.heuristics.mode", "\"off\""},
            {"quorum.interval_ms", number(times.interval.count())},
            {"quorum.margin_ms", number(times.margin.count())},
            {"quorum.score", "0"},
            {"quorum.settle_ms", number(times.settle.count())},
            {"quorum.tie_breaker", "\"lowest\""}};
}

config::settings settings_in(const toml::table& root) {
    auto all = config::settings_in(root);
    for (const auto& [key, value] : default_settings()) {
        if (const auto found = all.find(key); found != all.end() && found->second == value) {
            all.erase(found);
        }
    }
    return all;
}

}  // namespace diskhb::quorumd
