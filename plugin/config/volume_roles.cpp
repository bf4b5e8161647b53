// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/volume_roles.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <string_view>
#include <utility>

#include "device/same_place.hpp"

namespace diskhb::ringd {

namespace {

// Keys that are valid only in one copy mode.
constexpr std::array<std::pair<std::string_view, copy_mode>, 5> mode_keys = {{
    {"copy_command", copy_mode::command},
    {"copy_interval_ms", copy_mode::command},
    {"copy_timeout_ms", copy_mode::command},
    {"copy_target", copy_mode::builtin},
    {"copy_rate_mib_s", copy_mode::builtin},
}};

void check_absolute(const daemon::toml_section& section, std::string_view key,
                    const std::string& path) {
    if (path.front() != '/') {
        section.fail(key, "must be an absolute path, preferably under /dev/disk/by-id");
    }
}

copy_config read_copy(daemon::toml_section& section) {
    copy_config copy;
    constexpr std::array modes = {copy_mode::storage, copy_mode::command, copy_mode::builtin};
    const auto chosen = section.choice("copy", {"storage", "command", "builtin"});
    copy.mode = chosen ? modes.at(*chosen) : copy_mode::none;
    for (const auto& [key, mode] : mode_keys) {
        if (section.has(key) && copy.mode != mode) {
            section.fail(key,
                         fmt::format("requires copy = \"{}\", but copy is {}", copy_mode_name(mode),
                                     copy.mode == copy_mode::none
                                         ? "not set"
                                         : fmt::format("\"{}\"", copy_mode_name(copy.mode))));
        }
    }
    copy.command = section.texts("copy_command").value_or(std::vector<std::string>());
    copy.interval = std::chrono::milliseconds(
        section.integer("copy_interval_ms", copy.interval.count(), 1, 3'600'000));
    copy.timeout = std::chrono::milliseconds(
        section.integer("copy_timeout_ms", copy.timeout.count(), 10, 3'600'000));
    copy.target = section.text("copy_target").value_or("");
    const auto rate_mib_s = section.number("copy_rate_mib_s", 0.1, 1e6);
    copy.rate_bytes_per_s =
        static_cast<std::uint64_t>(std::llround(rate_mib_s.value_or(0) * (1 << 20)));
    if (copy.mode == copy_mode::command) {
        if (copy.command.empty()) {
            section.fail("copy", "needs copy_command = [\"/path/to/program\", \"argument\", ...]");
        }
        check_absolute(section, "copy_command", copy.command.front());
    }
    if (copy.mode == copy_mode::builtin) {
        if (copy.target.empty()) {
            section.fail("copy", "needs copy_target, the device that diskhb-copyd writes to");
        }
        check_absolute(section, "copy_target", copy.target);
    }
    return copy;
}

// The volume that each peer is read from, by node id; empty until the peer is listed.
using reading_places = std::map<std::int64_t, std::string>;

// Returns false for a node that has left the cluster, which must stop no daemon.
bool add_place(reading_places& places, const daemon::toml_section& section, std::string_view key,
               std::int64_t node, const std::string& volume) {
    if (!places.contains(node)) {
        return false;
    }
    if (const auto earlier = std::exchange(places[node], volume); !earlier.empty()) {
        section.fail(
            key, fmt::format("node {} is listed twice: it is already read from {}", node, earlier));
    }
    return true;
}

void read_receive_table(daemon::toml_section& section, std::uint32_t node_id,
                        reading_places& places, volume_roles& roles) {
    receive_volume area;
    area.path = section.required_text("volume");
    check_absolute(section, "volume", area.path);
    const auto nodes = section.integers("nodes", 1, corosync::node_id_max);
    if (!nodes || nodes->empty()) {
        section.fail("nodes",
                     "needs nodes = [ID, ...]: the nodes whose writes are copied to this volume");
    }
    section.refuse_unknown_keys();
    if (device::is_same_place(area.path, roles.send_volume)) {
        section.fail("volume",
                     "is also the send volume: the send and receive volumes must be different; "
                     "list nodes that share the send volume in shared_with");
    }
    for (const auto& other : roles.receive_from) {
        if (device::is_same_place(area.path, other.path)) {
            section.fail("volume", "is already a receive volume; list all its nodes in one table");
        }
    }
    for (const std::int64_t node : *nodes) {
        if (node == node_id) {
            section.fail(
                "nodes",
                fmt::format("node {} is this node, which does not read its own writes", node));
        }
        if (add_place(places, section, "nodes", node, area.path)) {
            area.nodes.push_back(static_cast<std::uint32_t>(node));
        }
    }
    roles.receive_from.push_back(std::move(area));
}

void check_copy(const daemon::toml_section& section, const volume_roles& roles) {
    if (roles.receive_from.empty()) {
        if (roles.copy.mode != copy_mode::none) {
            section.fail("copy",
                         "requires a [[ring.receive]] table: without one, no node reads a copy of "
                         "this ring");
        }
        return;
    }
    if (roles.copy.mode == copy_mode::none) {
        section.fail("send_volume",
                     "'copy' is missing: set it to \"storage\", \"command\" or \"builtin\", the "
                     "way in which this node's writes reach the other nodes");
    }
    if (roles.copy.mode != copy_mode::builtin) {
        return;
    }
    if (device::is_same_place(roles.copy.target, roles.send_volume)) {
        section.fail("copy_target", "is the send volume itself");
    }
    for (const auto& area : roles.receive_from) {
        if (device::is_same_place(roles.copy.target, area.path)) {
            section.fail("copy_target",
                         "is a receive volume of this node: other nodes' writes are copied to it");
        }
    }
}

volume_roles read_single_volume(daemon::toml_section& section) {
    volume_roles roles;
    roles.send_volume = section.required_text("volume");
    check_absolute(section, "volume", roles.send_volume);
    for (const std::string_view key : {"shared_with", "receive", "copy"}) {
        if (section.has(key)) {
            section.fail(key,
                         "requires send_volume: with volume = PATH, all nodes share one volume");
        }
    }
    roles.copy = read_copy(section);
    return roles;
}

}  // namespace

const char* copy_mode_name(copy_mode mode) noexcept {
    constexpr std::array names = {"none", "storage", "command", "builtin"};
    return names[static_cast<std::size_t>(mode)];
}

volume_roles read_volume_roles(daemon::toml_section& section, std::uint32_t node_id,
                               const std::vector<std::uint32_t>& peers) {
    if (!section.has("send_volume")) {
        return read_single_volume(section);
    }
    if (section.has("volume")) {
        section.fail("volume", "cannot be combined with send_volume; a ring has one or the other");
    }
    volume_roles roles;
    roles.is_shared = false;
    roles.send_volume = section.required_text("send_volume");
    check_absolute(section, "send_volume", roles.send_volume);
    reading_places places;
    std::ranges::for_each(peers, [&](std::uint32_t peer) { places[peer] = ""; });
    // All nodes of a site have the same shared_with list, so the list may contain our own id.
    const auto shared = section.integers("shared_with", 1, corosync::node_id_max);
    for (const std::int64_t node : shared.value_or(std::vector<std::int64_t>())) {
        if (node != node_id) {
            add_place(places, section, "shared_with", node, roles.send_volume);
        }
    }
    for (daemon::toml_section& table : section.sections("receive", "[[ring.receive]]")) {
        read_receive_table(table, node_id, places, roles);
    }
    for (const auto& [peer, volume] : places) {
        if (volume.empty()) {
            section.fail(
                "send_volume",
                fmt::format("node {} has no receive volume: run diskhb setup --apply, or list it "
                            "in a [[ring.receive]] table, or in shared_with if it also writes to "
                            "the send volume",
                            peer));
        }
    }
    roles.copy = read_copy(section);
    check_copy(section, roles);
    std::erase_if(roles.receive_from, [](const auto& area) { return area.nodes.empty(); });
    return roles;
}

std::vector<std::string> volume_paths(const volume_roles& roles) {
    std::vector<std::string> all{roles.send_volume};
    for (const auto& area : roles.receive_from) {
        all.push_back(area.path);
    }
    if (!roles.copy.target.empty()) {
        all.push_back(roles.copy.target);
    }
    return all;
}

std::string describe(const volume_roles& roles) {
    std::string text;
    for (const auto& area : roles.receive_from) {
        text +=
            fmt::format("  nodes {} are read from {}\n", fmt::join(area.nodes, ", "), area.path);
    }
    const auto& copy = roles.copy;
    switch (copy.mode) {
        case copy_mode::storage:
            text += "  this node's writes are copied by the storage\n";
            break;
        case copy_mode::command:
            text += fmt::format(
                "  this node's writes are copied by {}, at most every {} ms, killed after {} ms\n",
                fmt::join(copy.command, " "), copy.interval.count(), copy.timeout.count());
            break;
        case copy_mode::builtin:
            text += fmt::format("  this node's writes are copied to {} by diskhb-copyd{}\n",
                                copy.target,
                                copy.rate_bytes_per_s == 0
                                    ? ""
                                    : fmt::format(", at most {} B/s", copy.rate_bytes_per_s));
            break;
        case copy_mode::none:
            break;
    }
    return text;
}

}  // namespace diskhb::ringd
