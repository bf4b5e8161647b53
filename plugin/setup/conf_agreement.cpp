// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/conf_agreement.hpp"

#include <fmt/format.h>

#include "plugin/plan/conf_edit.hpp"
#include "plugin/ring/setup/ring_place.hpp"

namespace diskhb::setup {
namespace {

// When the set-up changes a key. `mending`: also in a cluster that has ring and device already.
enum class occasion { never, ring, device, mending };

occasion occasion_of(const std::string& key, const std::vector<unsigned>& rings) {
    const auto name = key.substr(key.rfind('.') + 1);
    const auto is = [&](std::initializer_list<const char*> names) {
        return std::ranges::contains(names, name);
    };
    const bool is_of_link =
        key.starts_with("totem.interface.") && std::ranges::count(key, '.') == 3;
    if (key == "totem.config_version" ||
        (is_of_link &&
         is({"linknumber", "knet_link_priority", "knet_ping_interval", "knet_ping_timeout"}))) {
        return occasion::mending;
    }
    const bool is_of_ring =
        key.starts_with("nodelist.") && std::ranges::any_of(rings, [&](unsigned link) {
            return name == fmt::format("ring{}_addr", link);
        });
    if (is_of_ring || (is_of_link && is({"knet_pong_count"})) ||
        (key == "totem." + name &&
         is({"token", "consensus", "join", "token_retransmits_before_loss_const"}))) {
        return occasion::ring;
    }
    const bool is_of_device =
        (key == "quorum.device." + name && is({"model", "votes", "timeout", "sync_timeout"})) ||
        (key == "quorum." + name && std::ranges::contains(cli::keys_without_device, name));
    return is_of_device ? occasion::device : occasion::never;
}

// A removal takes the whole section of a ring or of the device, with the administrator's keys.
bool has_left_with_section(const std::string& key, const corosync::corosync_conf& with,
                           const corosync::corosync_conf& rest,
                           const std::vector<unsigned>& rings) {
    const auto has_left = [&](const std::string& section) {
        return key.starts_with(section) && rest.values(section).empty();
    };
    return (with.has_our_device() && has_left("quorum.device.")) ||
           std::ranges::any_of(rings, [&](unsigned link) {
               return ring::is_used(with, link) && !ring::is_used(rest, link) &&
                      has_left(fmt::format("totem.interface.{}.", link));
           });
}

// Each value of a repeated key counts, as in a uidgid section.
std::set<std::string> differing_keys(const corosync::corosync_conf& one,
                                     const corosync::corosync_conf& other) {
    std::map<std::string, std::array<std::vector<std::string>, 2>> sides;
    for (std::size_t side = 0; const auto* const conf : {&one, &other}) {
        const auto counted = conf->values();
        for (const auto& item : conf->items) {
            if (counted.contains(item.path)) {
                sides[item.path].at(side).push_back(item.value);
            }
        }
        ++side;
    }
    std::set<std::string> keys;
    for (const auto& [key, values] : sides) {
        if (values[0] != values[1]) {
            keys.insert(key);
        }
    }
    return keys;
}

// Of the keys for quorum, a removal puts back only what gives no minority quorum.
bool is_harmless(const std::string& key, const std::string& value, std::size_t nodes) {
    if (key.starts_with("nodelist.")) {
        return net::parse_ip_address(value).has_value();
    }
    if (key == "quorum.device.model") {
        return value == "disk";
    }
    const auto number = std::strtoull(value.c_str(), nullptr, 10);
    if (std::to_string(number) != value) {
        return false;
    }
    if (key == "quorum.expected_votes") {
        return number >= nodes;
    }
    const bool is_switch = key.starts_with("quorum.") && !key.starts_with("quorum.device.") &&
                           !key.ends_with("_window");
    return !is_switch || number == 0 || (key == "quorum.two_node" && nodes == 2);
}

}  // namespace

std::string foreign_difference(const corosync::corosync_conf& one,
                               const corosync::corosync_conf& other,
                               const std::vector<unsigned>& rings) {
    std::set explained{occasion::mending};
    if (std::ranges::any_of(rings, [&](unsigned link) {
            return ring::is_used(one, link) != ring::is_used(other, link);
        })) {
        explained.insert(occasion::ring);
    }
    if (one.has_our_device() != other.has_our_device()) {
        explained.insert(occasion::device);
    }
    for (const auto& key : differing_keys(one, other)) {
        if (!explained.contains(occasion_of(key, rings)) &&
            !has_left_with_section(key, one, other, rings) &&
            !has_left_with_section(key, other, one, rings)) {
            return key;
        }
    }
    return {};
}

std::string with_values_of(const corosync::corosync_conf& agreed, std::string text,
                           const std::vector<unsigned>& rings) {
    for (const auto& key :
         differing_keys(corosync::parse_corosync_conf(text, agreed.path), agreed)) {
        const auto value = agreed.find(key);
        if (occasion_of(key, rings) == occasion::never ||
            (value && !is_harmless(key, *value, agreed.nodes.size()))) {
            throw setup_error(
                exit_config,
                fmt::format("{} differs from that of another node in {}; make them the same first",
                            agreed.path, key));
        }
        text = cli::with_value(text, agreed.path, key, value);
    }
    return text;
}

}  // namespace diskhb::setup
