// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/quorum_config.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <iterator>
#include <set>
#include <sstream>

#include "device/same_place.hpp"
#include "plugin/config/sbd_settings.hpp"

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

[[noreturn]] void fail_conf(const corosync_conf& conf, std::string_view path,
                            const std::string& reason) {
    const auto found = std::find_if(conf.items.rbegin(), conf.items.rend(),
                                    [&](const auto& item) { return item.path == path; });
    throw setup_error(exit_config, found == conf.items.rend()
                                       ? fmt::format("{}: {} {}", conf.path, path, reason)
                                       : fmt::format("{}:{}: {} = {} {}", conf.path, found->line,
                                                     path, found->value, reason));
}

// Reads a number from corosync.conf. Throws setup_error if the value is not a number, or is above
// `maximum`.
std::optional<unsigned> find_number(const corosync_conf& conf, std::string_view path,
                                    unsigned maximum) {
    const auto text = conf.find(path);
    if (!text) {
        return std::nullopt;
    }
    unsigned value = 0;
    const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
    if (error != std::errc() || end != text->data() + text->size() || value > maximum) {
        fail_conf(conf, path, fmt::format("must be a whole number from 0 to {}", maximum));
    }
    return value;
}

milliseconds find_ms(const corosync_conf& conf, std::string_view path, milliseconds fallback) {
    const auto value = find_number(conf, path, static_cast<unsigned>(duration_ms_max));
    return value ? milliseconds(*value) : fallback;
}

// The nodes whose quorum_votes is set to a value other than 1. The keys of a node contain its
// position in the file, which is also its index in `nodes`.
std::vector<std::uint32_t> unequal_nodes(const corosync_conf& conf) {
    std::vector<std::uint32_t> unequal;
    for (std::size_t index = 0; index < conf.nodes.size(); ++index) {
        const auto path = fmt::format("nodelist.node.{}.quorum_votes", index);
        if (find_number(conf, path, 1000000).value_or(1) != 1) {
            unequal.push_back(conf.nodes[index].node_id);
        }
    }
    return unequal;
}

device_config read_device(const corosync_conf& conf) {
    device_config device;
    device.provider = conf.find("quorum.provider").value_or("");
    device.model = conf.find("quorum.device.model").value_or("");
    device.votes = find_number(conf, "quorum.device.votes", 1000000)
                       .value_or(static_cast<unsigned>(conf.nodes.size()) - 1);
    device.timeout = find_ms(conf, "quorum.device.timeout", device.timeout);
    device.sync_timeout = find_ms(conf, "quorum.device.sync_timeout", device.sync_timeout);
    for (const char* key :
         {"two_node", "auto_tie_breaker", "last_man_standing", "allow_downscale"}) {
        if (find_number(conf, fmt::format("quorum.{}", key), 1000000).value_or(0) != 0) {
            device.conflicts.emplace_back(key);
        }
    }
    device.expected_votes = find_number(conf, "quorum.expected_votes", 1000000);
    device.unequal_nodes = unequal_nodes(conf);
    return device;
}

mode read_mode(toml_section& section) {
    const auto word = section.text("mode").value_or(name_of(mode::last_man_standing));
    for (const mode each : {mode::last_man_standing, mode::tie_breaker}) {
        if (word == name_of(each)) {
            return each;
        }
    }
    section.fail("mode", "must be \"last-man-standing\" or \"tie-breaker\"");
}

tie_breaker read_ties(toml_section& section, const corosync_conf& conf) {
    tie_breaker ties;
    if (const auto list = section.integers("tie_breaker", 1, UINT32_MAX); list) {
        ties.by = tie_breaker::rule::list;
        for (const auto node_id : *list) {
            if (conf.find_node(static_cast<std::uint32_t>(node_id)) == nullptr) {
                section.fail("tie_breaker",
                             fmt::format("{} has no node with id {}", conf.path, node_id));
            }
            if (std::count(ties.list.begin(), ties.list.end(), node_id) != 0) {
                section.fail("tie_breaker", fmt::format("lists node {} twice", node_id));
            }
            ties.list.push_back(static_cast<std::uint32_t>(node_id));
        }
        if (ties.list.empty()) {
            section.fail("tie_breaker", "lists no nodes");
        }
        return ties;
    }
    constexpr const char* choices = "must be \"lowest\", \"highest\" or a list of node ids";
    if (!section.has("tie_breaker")) {
        return ties;
    }
    const auto word = section.text("tie_breaker");
    if (word != "lowest" && word != "highest") {
        section.fail("tie_breaker", choices);
    }
    ties.by = word == "lowest" ? tie_breaker::rule::lowest : tie_breaker::rule::highest;
    return ties;
}

// The volumes of the rings, used if [quorum] does not name any.
std::vector<std::string> ring_volumes(const toml::table& root) {
    std::vector<std::string> volumes;
    if (const auto* rings = root.get_as<toml::array>("ring"); rings != nullptr) {
        for (const auto& ring : *rings) {
            const auto* table = ring.as_table();
            const auto* volume = table == nullptr ? nullptr : table->get_as<std::string>("volume");
            if (volume != nullptr) {
                volumes.push_back(volume->get());
            }
        }
    }
    return volumes;
}

// Volumes that only some nodes write to, and their replicas: a lease on these
// would be valid at one site only.
std::vector<std::string> replicated_volumes(const toml::table& root) {
    std::vector<std::string> volumes;
    const auto add = [&](const toml::node& given, const char* key) {
        const auto* table = given.as_table();
        const auto* path = table == nullptr ? nullptr : table->get_as<std::string>(key);
        if (path != nullptr) {
            volumes.push_back(path->get());
        }
    };
    const auto* rings = root.get_as<toml::array>("ring");
    for (std::size_t at = 0; rings != nullptr && at < rings->size(); ++at) {
        const auto& ring = *rings->get(at);
        add(ring, "send_volume");
        add(ring, "copy_target");
        const auto* areas =
            ring.is_table() ? ring.as_table()->get_as<toml::array>("receive") : nullptr;
        for (std::size_t area = 0; areas != nullptr && area < areas->size(); ++area) {
            add(*areas->get(area), "volume");
        }
    }
    return volumes;
}

void refuse_replicated(const toml_section& section, const char* key, const std::string& path,
                       const std::vector<std::string>& replicated) {
    for (const auto& each : replicated) {
        if (device::is_same_place(path, each)) {
            section.fail(key, fmt::format("{} is a ring's send volume, or a copy of one: nodes at "
                                          "other sites do not write to it, so both sites could be "
                                          "quorate; use volumes that all nodes can reach",
                                          path));
        }
    }
}

bool is_size_of_set(std::size_t volumes) { return volumes == 1 || volumes == 3 || volumes == 5; }

void check_paths(const toml_section& section, const char* key,
                 const std::vector<std::string>& volumes, const toml::table& root) {
    const auto replicated = replicated_volumes(root);
    std::set<std::string> seen;
    for (const auto& path : volumes) {
        refuse_replicated(section, key, path, replicated);
        if (path.empty() || path.front() != '/') {
            section.fail(
                key,
                fmt::format("{} must be an absolute path, preferably under /dev/disk/by-id", path));
        }
        if (!seen.insert(path).second) {
            section.fail(
                key,
                fmt::format(
                    "lists {} twice: a majority requires different volumes; list each volume once",
                    path));
        }
    }
}

std::vector<std::string> read_volumes(toml_section& section, const toml::table& root) {
    const auto given = section.texts("volumes");
    if (!given && section.has("volumes")) {
        section.fail("volumes", "must be a list of 1, 3 or 5 paths");
    }
    const auto volumes = given.value_or(ring_volumes(root));
    if (!is_size_of_set(volumes.size())) {
        section.fail(given ? "volumes" : "",
                     fmt::format("{} {} volumes; there must be 1, 3 or 5, so that a majority "
                                 "remains when one (of 3) or two (of 5) are lost{}",
                                 given ? "lists" : "the rings have", volumes.size(),
                                 given ? "" : ": list them in 'volumes'"));
    }
    check_paths(section, "volumes", volumes, root);
    return volumes;
}

std::vector<std::string> read_new_volumes(toml_section& section, const toml::table& root) {
    const auto given = section.texts("new_volumes");
    if (!given) {
        if (section.has("new_volumes")) {
            section.fail("new_volumes", "must be a list of 1, 3 or 5 paths");
        }
        return {};
    }
    if (!section.has("volumes")) {
        section.fail("new_volumes",
                     "requires 'volumes' to list the current quorum volumes: the default (the "
                     "rings' volumes) may change");
    }
    if (!is_size_of_set(given->size())) {
        section.fail("new_volumes",
                     fmt::format("lists {} volumes; there must be 1, 3 or 5", given->size()));
    }
    check_paths(section, "new_volumes", *given, root);
    return *given;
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

std::vector<heuristic> read_commands(const toml::table& table, const std::string& path) {
    toml_section section(table, "[quorum.heuristics.commands]", path);
    std::vector<heuristic> commands;
    for (const auto& [key, node] : table) {
        heuristic command{std::string(key.str()), split_words(section.required_text(key.str()))};
        if (command.words.empty() || command.words.front().front() != '/') {
            section.fail(key.str(), "must begin with the absolute path of a program");
        }
        commands.push_back(std::move(command));
    }
    if (commands.size() > commands_max) {
        section.fail(
            "", fmt::format("has {} commands; the maximum is {}", commands.size(), commands_max));
    }
    return commands;
}

heuristics_config read_heuristics(const toml::table& table, const std::string& path,
                                  const device_config& device) {
    using when = heuristics_config::when;
    toml_section section(table, "[quorum.heuristics]", path);
    heuristics_config config;
    const auto word = section.text("mode").value_or("off");
    if (word != "off" && word != "sync" && word != "on") {
        section.fail("mode", "must be \"off\", \"sync\" or \"on\"");
    }
    config.mode = word == "off" ? when::off : word == "sync" ? when::sync : when::on;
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
    section.take_table("commands");
    config.commands = read_commands(daemon::sub_table(table, path, "commands"), path);
    section.refuse_unknown_keys();
    if (config.mode != when::off && config.commands.empty()) {
        section.fail("mode", "there is no command in [quorum.heuristics.commands]");
    }
    return config;
}

void check_node_count(const corosync_conf& conf) {
    if (conf.nodes.size() > format::slots_max) {
        throw setup_error(exit_config,
                          fmt::format("{}: has {} nodes, but a volume has at most {} slots",
                                      conf.path, conf.nodes.size(), format::slots_max));
    }
}

}  // namespace

const char* name_of(heuristics_config::when mode) noexcept {
    switch (mode) {
        case heuristics_config::when::sync:
            return "sync";
        case heuristics_config::when::on:
            return "on";
        case heuristics_config::when::off:
            break;
    }
    return "off";
}

quorum_host real_quorum_host() {
    return {daemon::real_host(), [] { return watchdog_of(sbd_settings()); }};
}

quorum_config parse_quorum_config(std::string_view text, const std::string& path,
                                  const quorum_host& host) {
    return config_in(daemon::parse_toml(text, path), path, host);
}

quorum_config config_in(const toml::table& root, const std::string& path, const quorum_host& host) {
    const auto* node = root.get_as<toml::table>("quorum");
    if (node == nullptr) {
        throw setup_error(
            exit_config,
            fmt::format("{}: table [quorum] is missing; add it, or disable diskhb-quorumd", path));
    }
    const auto conf = daemon::read_cluster(root, path, host);
    check_node_count(conf);
    const auto& local = daemon::local_node(conf, host);
    toml_section section(*node, "[quorum]", path);
    quorum_config config;
    config.path = path;
    config.corosync_conf_path = conf.path;
    config.control_socket = daemon::read_socket(section, quorum_socket_default);
    config.cluster_name = conf.totem.cluster_name;
    config.node_id = local.node_id;
    config.node_name = local.name;
    config.nodes = nodes_in(conf);
    config.volumes = read_volumes(section, root);
    config.new_volumes = read_new_volumes(section, root);
    config.how = read_mode(section);
    config.ties = read_ties(section, conf);
    config.score = static_cast<std::uint32_t>(section.integer("score", 0, 0, score_max));
    config.device = read_device(conf);
    config.times = read_timings(section, conf, config.device, host);
    section.take_table("heuristics");
    config.heuristics =
        read_heuristics(daemon::sub_table(*node, path, "heuristics"), path, config.device);
    section.refuse_unknown_keys();
    return config;
}

quorum_config read_quorum_config(const std::string& path, const quorum_host& host) {
    return parse_quorum_config(daemon::read_text(path), path, host);
}

quorum_config with_nodes_of_now(const quorum_config& config, const quorum_host& host) {
    const auto conf = host.corosync_conf(config.corosync_conf_path);
    check_node_count(conf);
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

}  // namespace diskhb::quorumd
