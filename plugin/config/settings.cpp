// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/settings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "base/printable.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/config/tuning_config.hpp"

namespace diskhb::config {
namespace {

// The key without the name of its ring or route, such as "ring.mtu".
std::string kind_of(std::string key) {
    if (key.starts_with("ring[") || key.starts_with("route[")) {
        const auto open = key.find('[');
        key.erase(open, key.find(']') - open + 1);
    }
    return key;
}

// Each of `kinds` also stands for the keys below it.
bool is_among(const std::string& key, std::initializer_list<std::string_view> kinds) {
    const auto kind = kind_of(key) + '.';
    return std::ranges::any_of(kinds, [&](std::string_view each) {
        return kind.starts_with(each) && kind[each.size()] == '.';
    });
}

// Empty if the default depends on other values or on the host, or if the key has none.
std::string default_of(const std::string& key) {
    static const settings defaults = [] {
        const auto number = [](auto value) { return std::to_string(value); };
        const ringd::route_config route;
        return settings{{"control.request_port", number(ringd::request_port_default)},
                        {"paths.relay", "false"},
                        {"process.realtime", "\"auto\""},
                        {"ring.interface", fmt::format("\"{}\"", ringd::interface_default)},
                        {"ring.io", "\"auto\""},
                        {"ring.max_iops", number(ringd::max_iops_default)},
                        {"ring.mtu", number(ringd::mtu_bytes_default)},
                        {"ring.peer_port", number(ringd::peer_port_default)},
                        {"ring.queue_length", number(ringd::queue_packets_default)},
                        {"route.down_after", number(route.down_after)},
                        {"route.probe_interval_ms", number(route.probe_interval.count())},
                        {"route.up_after", number(route.up_after)}};
    }();
    const auto found = defaults.find(kind_of(key));
    return found == defaults.end() ? "" : found->second;
}

std::string scalar_text(const toml::node& value) {
    if (const auto* const text = value.as_string()) {
        return fmt::format("\"{}\"", text->get());
    }
    if (const auto* const truth = value.as_boolean()) {
        return fmt::to_string(truth->get());
    }
    return value.is_integer() ? std::to_string(value.value_or(std::int64_t{0}))
                              : fmt::to_string(value.value_or(0.0));
}

std::string value_text(const std::string& key, const toml::node& value) {
    const auto* const list = value.as_array();
    if (list == nullptr) {
        return scalar_text(value);
    }
    std::vector<std::string> elements;
    std::transform(list->begin(), list->end(), std::back_inserter(elements), scalar_text);
    if (is_among(key, {"route.prefixes", "route.nodes"})) {
        std::ranges::sort(elements);
    }
    return fmt::format("[{}]", fmt::join(elements, ", "));
}

// A status is printable, so the file's side must be too.
void add_keys(const std::string& prefix, const toml::table& table, settings& all) {
    for (const auto& [name, value] : table) {
        const auto key = prefix + printable(name.str());
        if (is_among(key, {"cluster.nodes", "process.log_level", "quorum.mode",
                           "quorum.new_volumes", "quorum.volumes", "ring.receive",
                           "ring.shared_with", "ring.volume", "route.name"})) {
            continue;
        }
        if (const auto* const inner = value.as_table()) {
            add_keys(key + '.', *inner, all);
        } else if (auto text = printable(value_text(key, value)); text != default_of(key)) {
            all[key] = std::move(text);
        }
    }
}

}  // namespace

settings settings_in(const toml::table& root) {
    settings all;
    add_keys("", root, all);
    all.erase("ring");
    all.erase("route");
    for (std::size_t at = 0; const auto* const ring = root["ring"][at].as_table(); ++at) {
        add_keys(fmt::format("ring[link={}].", (*ring)["link"].value_or(0)), *ring, all);
    }
    for (std::size_t at = 0; const auto* const route = root["route"][at].as_table(); ++at) {
        auto name = printable((*route)["name"].value_or(fmt::format("route-{}", at + 1)));
        std::ranges::replace(name, ']', ')');
        add_keys(fmt::format("route[name={}].", name), *route, all);
    }
    return all;
}

settings after_reload(settings running, const settings& read) {
    const auto is_applied = [](const auto& each) { return is_reloadable(each.first); };
    std::erase_if(running, is_applied);
    std::ranges::copy_if(read, std::inserter(running, running.end()), is_applied);
    return running;
}

// [seal] counts only when a daemon starts.
bool is_read_by(program reader, const std::string& key) {
    switch (reader) {
        case program::copyd:
            return is_among(key, {"ring.copy", "ring.copy_rate_mib_s", "ring.copy_target",
                                  "ring.io", "ring.send_volume"});
        case program::quorumd:
            return is_among(key, {"corosync", "quorum"});
        case program::diskhbd:
            break;
    }
    return !is_among(key, {"paths.cut_off_after_s", "paths.stop_deadline_s", "quorum",
                           "ring.copy_rate_mib_s", "ring.copy_target", "ring.send_volume", "seal"});
}

bool is_reloadable(const std::string& key) {
    return is_among(key, {"paths", "ring.peer_addresses"}) && key != "paths.relay";
}

// Only keys that this version knows, since a later one may add keys that are free to differ. For
// peers, peer_port and relay, see cluster_check_output::shared_keys.
bool must_agree(const std::string& key) {
    return is_among(key, {"control.request_port",
                          "paths.avoid_faulty_network",
                          "paths.client_networks",
                          "paths.max_on_ring_s",
                          "paths.services",
                          "quorum.drop_ms",
                          "quorum.heuristics.interval_ms",
                          "quorum.heuristics.mode",
                          "quorum.heuristics.sync_timeout_ms",
                          "quorum.heuristics.timeout_ms",
                          "quorum.interval_ms",
                          "quorum.margin_ms",
                          "quorum.settle_ms",
                          "quorum.take_ms",
                          "quorum.tie_breaker",
                          "ring.max_iops",
                          "ring.peer_addresses",
                          "route.carriers",
                          "route.gateway",
                          "route.nodes",
                          "route.prefixes",
                          "route.sources"});
}

std::string ring_of(const std::string& key) {
    return key.starts_with("ring[") ? key.substr(0, key.find(']') + 1) : "";
}

std::string to_text(const settings& values, const std::string& key) {
    const auto found = values.find(key);
    const auto value = found == values.end() ? default_of(key) : found->second;
    return value.empty() ? "no " + key : fmt::format("{} = {}", key, value);
}

}  // namespace diskhb::config
