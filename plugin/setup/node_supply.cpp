// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/node_supply.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

#include "base/content_of.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/group/group_agent.hpp"
#include "plugin/volume/tools/key_maker.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::setup {
namespace {

std::vector<cli::host_config> configs_of_others(const plan::plan_facts& input) {
    auto cluster = status::ask_here(input.config, input.conf, input.wish.socket).cluster;
    status::ask_others(cluster, input.config, input.wish.socket, cli::check_timeout);
    std::vector<cli::host_config> configs;
    for (const auto& [node_id, note] : cluster.notes) {
        const auto& check = note.check;
        if (!check) {
            continue;
        }
        const auto& lines = check->config_lines;
        if (!lines) {
            continue;
        }
        auto theirs =
            cli::parse_host_config(fmt::format("{}\n", fmt::join(*lines, "\n")), input.config.path);
        // Root writes the corosync.conf that the file names.
        if (theirs.corosync_conf == input.conf.path) {
            configs.push_back(std::move(theirs));
        }
    }
    return configs;
}

// Null unless one file fits this node. Those of two sites may differ in their lists of nodes, which
// the team writes anew.
const cli::host_config* config_to_borrow(const plan::plan_facts& input) {
    const auto& named = input.wish.volumes;
    const auto is_meant = [&](const cli::host_config& config) {
        return named.empty() || std::ranges::contains(config.shared_volumes(), named.front());
    };
    if (const auto* const common = input.common_config()) {
        return is_meant(*common) ? common : nullptr;
    }
    const auto exists = [](const std::string& path) {
        std::error_code ignored;
        return std::filesystem::exists(path, ignored);
    };
    const cli::host_config* found = nullptr;
    plan::word_list found_volumes;
    for (const auto& theirs : input.others.configs) {
        const auto rings = health::layout_in(theirs).rings;
        if (rings.size() != 1 || !rings.front().sites) {
            return nullptr;
        }
        const auto volumes = rings.front().volumes();
        if (!is_meant(theirs) || !std::ranges::all_of(volumes, exists)) {
            continue;
        }
        if (found != nullptr && volumes != found_volumes) {
            return nullptr;
        }
        found = &theirs;
        found_volumes = volumes;
    }
    return found;
}

// Only keys that open the volume are taken, so it does not matter who offers them.
std::string keys_from_elsewhere(const plan::plan_facts& input, format::superblock& volume) {
    const auto opens = [&](const std::string& keys) {
        return !keys.empty() && !cli::try_key("", volume, {"", keys});
    };
    const auto& file = input.config.key.file;
    if (auto former = content_of(file + plan::removed_suffix); opens(former)) {
        return former;
    }
    auto others = host::other_nodes(input.conf);
    host::run_command_on(others, {"cat", file}, host::ssh_timeout);
    const auto found =
        std::ranges::find_if(others, [&](const auto& node) { return opens(node.result.output); });
    return found == others.end() ? "" : found->result.output;
}

// A node that was away may have missed a change. Its file must not decide for the cluster.
void refuse_outdated(const plan::plan_facts& input) {
    const auto& own = input.config;
    const auto* const common = input.common_config();
    const auto theirs = common != nullptr ? *common : cli::host_config();
    const bool has_other_mode = own.has_quorum && theirs.has_quorum &&
                                cli::mode_in(own) != cli::mode_in(theirs) &&
                                input.wish.quorum_mode.empty() && !input.wish.without_quorum;
    if (has_other_mode || (own.rings.empty() && !theirs.rings.empty())) {
        throw setup_error(
            exit_config,
            fmt::format("{}: differs from that of the other nodes in {}; delete the file that is "
                        "out of date, and run this again",
                        own.path, has_other_mode ? "the mode of the quorum disk" : "[[ring]]"));
    }
}

// With a shell, one node adds a further ring for all, and could not give the others a key.
bool seals_new_volume(const plan::plan_facts& input, const std::string& key_source) {
    return key_source == input.config.key.file || input.wish.shell.empty() ||
           input.config.rings.size() <= 1;
}

// Neither mode is harmless in every cluster, so none is the default.
void require_quorum_mode(const plan::plan_facts& input) {
    const bool is_new =
        !input.config.has_quorum && !input.conf.has_our_device() && input.planned_text.empty();
    if (is_new && input.wish.with_quorum && input.wish.quorum_mode.empty()) {
        throw setup_error(
            exit_usage,
            "--quorum: a new quorum disk needs its mode. With --quorum=tie-breaker, half of an "
            "even number of nodes can go on, and a majority never needs the LUN. With "
            "--quorum=last-man-standing, one node can go on, but while a node is down, a stall of "
            "the LUN stops even a majority");
    }
}

}  // namespace

void find_config(plan::plan_facts& input) {
    const auto& wish = input.wish;
    auto& config = input.config;
    const bool may_have_ring =
        std::ranges::count(input.conf.links, true, &corosync::knet_link::configured) > 1;
    if ((input.conf.has_our_device() && !config.has_quorum) || (config.text && wish.is_repair()) ||
        (may_have_ring && !config.root["paths"]["services"])) {
        input.others.configs = configs_of_others(input);
    }
    if (const auto* const theirs = config.text ? nullptr : config_to_borrow(input)) {
        config = *theirs;
        input.is_config_borrowed = true;
    }
    require_quorum_mode(input);
    if (!wish.is_repair()) {
        return;
    }
    if (config.shared_volumes().empty()) {
        throw setup_error(
            exit_usage,
            fmt::format(
                "--volume: name the shared block device by its absolute path, preferably under "
                "/dev/disk/by-id; if the cluster has diskhb, copy {} from another node instead",
                config.path));
    }
    refuse_outdated(input);
}

void find_key(plan::plan_facts& input, formatted_volumes volumes) {
    const auto& key = input.config.key;
    const auto authkey = volume::authkey_of(input.conf);
    const auto source = volume::key_source(
        key.file,
        authkey.empty() ? volume::key_source(key.file + plan::removed_suffix, "") : authkey);
    input.seal.is_used =
        volumes.empty() ? seals_new_volume(input, source) : volumes.front().second.is_sealed();
    input.seal.authkey = input.seal.is_used && source != key.file ? source : "";
    input.seal.found_keys.clear();
    input.seal.draws_key = input.seal.is_used && source.empty() && volumes.empty();
    if (volumes.empty()) {
        // A user who may not read the key can still see the plan.
        const bool can_read = input.seal.is_used && access(source.c_str(), R_OK) == 0;
        input.seal.key_id = can_read ? volume::key_to_seal_with(source, authkey)->id() : 0;
        return;
    }
    volume_key used{source.empty() ? key.file : source};
    const bool lacks_file = input.seal.is_used && source != key.file;
    for (auto& [path, volume] : volumes) {
        // As diskhbd will. A quorum disk may have an unsealed volume of its own.
        const bool is_of_quorum =
            path == input.wish.quorum_volume || plan::is_among(input.config.quorum_volumes, path);
        used.allows_unsealed =
            daemon::key_in(input.config.root, input.config.path,
                           !is_of_quorum && daemon::were_rings_sealed(input.config.root))
                .allows_unsealed;
        const auto locked = cli::try_key(path, volume, used);
        if (!locked) {
            continue;
        }
        if (lacks_file && used.secret.empty()) {
            input.seal.found_keys = keys_from_elsewhere(input, volume);
            if (!input.seal.found_keys.empty()) {
                input.seal.authkey.clear();
                used = {"", input.seal.found_keys};
                continue;
            }
        }
        input.volumes.uuids.erase(path);
        input.volumes.problems.try_emplace(
            path, exit_volume,
            locked->what() + std::string(lacks_file
                                             ? " If no node has the key, restart nothing, and "
                                               "see /usr/share/doc/diskhb/troubleshooting.md."
                                             : ""));
    }
}

namespace {

// The removal could not give the file back.
void refuse_to_take_from_group(const plan::plan_facts& input, const std::string& path) {
    const auto facts = stat_of(path);
    if (!input.wish.remove && facts && facts->st_gid != 0 && (facts->st_mode & S_IRWXG) != 0 &&
        input.conf.path.starts_with(path)) {
        throw setup_error(
            exit_permission,
            fmt::format("{0}: the daemons' user {1} cannot read it, and its group {2} "
                        "would lose its rights: make {1} a member of that group",
                        path, daemon::service_account, facts->st_gid));
    }
}

}  // namespace

void find_repairs(plan::plan_facts& input) {
    for (const std::filesystem::path file : {input.config.path, input.conf.path}) {
        const auto is_closed = [](const std::string& path) {
            return !daemon::why_closed_to_service(path, daemon::volume_access::read).empty();
        };
        // For the group only: corosync.conf may hold a key.
        for (const std::string path : {file.parent_path(), file}) {
            if (input.config.text && is_closed(file) && is_closed(path) &&
                std::filesystem::exists(path)) {
                refuse_to_take_from_group(input, path);
                input.host.repairs.insert(
                    input.host.repairs.end(),
                    {{"chgrp", daemon::service_account, path}, {"chmod", "g+rX", path}});
            }
        }
    }
    if (const auto& key = input.config.key.file;
        input.seal.has_key && !daemon::why_key_is_closed(key).empty()) {
        input.host.repairs.insert(input.host.repairs.end(),
                                  {{"chgrp", daemon::service_account, key}, {"chmod", "640", key}});
    }
    // See how_to_add_node().
    const auto own = input.node.value_or(corosync::conf_node());
    for (const unsigned link : input.master ? input.config.links() : std::vector<unsigned>()) {
        const auto lent = std::ranges::find(input.host.addresses,
                                            net::parse_ip_address(own.ring_address.at(link)),
                                            &net::interface_address::address);
        if (lent != input.host.addresses.end() && lent->interface == "lo" &&
            !input.host.active_units.contains("diskhbd")) {
            input.host.repairs.push_back(
                {"ip", "address", "delete",
                 fmt::format("{}/{}", own.ring_address.at(link), lent->prefix_bits), "dev", "lo"});
            input.host.addresses.erase(lent);
        }
    }
}

}  // namespace diskhb::setup
