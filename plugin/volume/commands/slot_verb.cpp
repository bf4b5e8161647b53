// SPDX-License-Identifier: BSD-3-Clause
// diskhb slot: shows which node owns which slot, gives nodes a slot, and frees one.
#include <fmt/format.h>

#include <filesystem>

#include "plugin/command/verb.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/control/slot_output.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/tools/slot_change.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

struct named_volumes {
    std::vector<std::string> shared;
    std::vector<std::string> received;
};

struct slot_command {
    std::vector<std::string> nodes;
    std::vector<std::string> volumes;
    std::string config = "/etc/diskhb/diskhb.toml";
    bool force = false;
    bool json = false;
};

// The volumes that a command works on, and the nodes of their cluster.
struct slot_scope {
    std::vector<slot_volume> volumes;
    std::map<std::uint32_t, std::string> names;  // empty if this host is not in that cluster
    std::set<std::uint32_t> nodelist;
    std::vector<std::string> problems;
};

void add_to_scope(slot_scope& scope, slot_volume volume) {
    const auto& found = volume.opened.superblock;
    for (const auto& other : scope.volumes) {
        const auto& known = other.opened.superblock;
        if (known.volume_uuid == found.volume_uuid) {
            return;  // ring and quorum device share the volume
        }
        if (known.cluster_name != found.cluster_name) {
            throw setup_error(
                exit_cluster,
                fmt::format(
                    "{} belongs to cluster '{}', but {} to '{}'; name only volumes of one cluster",
                    volume.path, found.cluster_name, other.path, known.cluster_name));
        }
    }
    scope.volumes.push_back(std::move(volume));
}

// A list goes on without a volume that cannot be opened; a change does not.
void open_scope(slot_scope& scope, const named_volumes& configured, const volume_key& key,
                bool writes) {
    int exit_code = exit_ok;
    const auto open = [&](const std::string& path, bool is_replica) {
        try {
            const auto use = is_replica ? device::volume_use::reading : device::volume_use::writing;
            add_to_scope(scope,
                         {path, writes ? open_with_key(path, key, use) : open_for_reading(path),
                          is_replica});
        } catch (const setup_error& problem) {
            exit_code = problem.exit_code();
            scope.problems.emplace_back(problem.what());
        }
    };
    std::ranges::for_each(configured.shared, [&](const auto& path) { open(path, false); });
    std::ranges::for_each(configured.received, [&](const auto& path) { open(path, true); });
    if (scope.volumes.empty()) {
        throw setup_error(exit_code, scope.problems.back());
    }
    if (writes && exit_code != exit_ok) {
        throw setup_error(
            exit_code,
            scope.problems.back() + "; to go on without it, name the other volumes with --volume");
    }
}

slot_scope scope_of(const slot_command& command, bool writes) {
    const bool is_named = !command.volumes.empty();
    const auto config = (is_named ? read_host_config_if_any : read_host_config)(command.config);
    named_volumes configured{is_named ? command.volumes : config.shared_volumes(), {}};
    for (const auto& ring : is_named ? std::vector<configured_ring>() : config.rings) {
        std::ranges::copy(ring.received, std::back_inserter(configured.received));
    }
    if (configured.shared.empty()) {
        throw setup_error(exit_config, command.config + ": names no volume; use --volume");
    }
    slot_scope scope;
    open_scope(scope, configured, config.key, writes);
    if (!std::filesystem::exists(config.corosync_conf)) {
        return scope;
    }
    const auto conf = config::read_node_file(config.corosync_conf);
    const auto& cluster = scope.volumes.front().opened.superblock.cluster_name;
    if (conf.totem.cluster_name == cluster) {
        for (const auto& node : conf.nodes) {
            scope.names[node.node_id] = node.name;
            scope.nodelist.insert(node.node_id);
        }
    } else if (writes && !command.force) {
        throw setup_error(
            exit_cluster,
            fmt::format("{}: belongs to cluster '{}', but {} is for cluster '{}'; "
                        "use --force if this is the right volume",
                        configured.shared.front(), cluster, conf.path, conf.totem.cluster_name));
    }
    return scope;
}

std::uint32_t node_in(const slot_scope& scope, const std::string& word) {
    const std::uint32_t id = node_named(word, scope.names);
    if (id == 0) {
        throw setup_error(
            exit_usage,
            fmt::format("{}: neither a node name in corosync.conf nor a node id from 1 to {}", word,
                        UINT32_MAX));
    }
    return id;
}

control::listed_volume listing_of(const slot_scope& scope, const volume_slots& slots) {
    constexpr std::array states = {"unused", "damaged", "reserved", "written"};  // by slot_content
    const auto map = slots.both();
    control::listed_volume output{printable(slots.path), map.slots(), {}, {}};
    for (format::slot_index slot = 0; slot < map.slots(); ++slot) {
        const auto& owner = map.owner(slot);
        const auto named = scope.names.find(owner.is_proven() ? owner.node_id : map.node_of(slot));
        const char* const state = states.at(static_cast<std::size_t>(owner.content));
        if (named != scope.names.end()) {
            output.taken.push_back({slot, named->first, printable(named->second), state});
        } else if (owner.content != format::slot_content::empty) {
            output.taken.push_back({slot, owner.node_id, "", state});
        }
    }
    std::ranges::copy_if(scope.nodelist, std::back_inserter(output.without_slot),
                         [&](std::uint32_t id) { return !slots.has_slot_for(id); });
    return output;
}

void print_listing(const control::listed_volume& volume, const format::slot_map& map) {
    fmt::print("{}: {} of {} slots free\n", volume.volume, volume.slots - volume.taken.size(),
               volume.slots);
    table rows({{"slot"}, {"node"}, {"name", 0, true}, {"state", 0, true}});
    for (const auto& each : volume.taken) {
        rows.add({std::to_string(each.slot), each.node == 0 ? "?" : std::to_string(each.node),
                  each.name.empty() ? "-" : each.name, each.state});
    }
    fmt::print("{}", volume.taken.empty() ? "" : rows.text(terminal_width()));
    for (const std::uint32_t id : volume.without_slot) {
        fmt::print("  {}\n", in_colour(colour::bad, format::no_slot_text(map, id)));
    }
}

// Prints the slots. Returns whether each node in corosync.conf has the same one on each volume.
bool show_slots(const slot_command& command, const slot_scope& scope) {
    control::slot_output output;
    std::vector<volume_slots> all;
    for (const auto& each : scope.volumes) {
        auto slots = read_volume_slots(each.path, *each.opened.device, each.opened.superblock);
        slots.is_replica = each.is_replica;
        all.push_back(slots);
        if (each.is_replica) {
            continue;
        }
        output.volumes.push_back(listing_of(scope, slots));
        if (!command.json) {
            print_listing(output.volumes.back(), slots.both());
        }
    }
    output.problems = scope.problems;
    std::ranges::move(slot_conflicts(all, scope.nodelist), std::back_inserter(output.problems));
    if (command.json) {
        print_output(output);
    } else if (!output.problems.empty()) {
        std::ranges::for_each(output.problems,
                              [](const auto& each) { fmt::print("{}\n", printable(each)); });
    }
    return output.problems.empty() && std::ranges::all_of(output.volumes, [](const auto& each) {
               return each.without_slot.empty();
           });
}

int run_slot_add(const slot_command& command) {
    auto scope = scope_of(command, /*writes=*/true);
    auto nodes = command.nodes.empty() ? scope.nodelist : std::set<std::uint32_t>();
    for (const auto& word : command.nodes) {
        nodes.insert(node_in(scope, word));
    }
    if (nodes.empty()) {
        throw setup_error(
            exit_usage,
            "this host has no corosync.conf of the volume's cluster; name the node ids");
    }
    add_slots(scope.volumes, nodes, scope.nodelist);
    show_slots(command, scope);
    return exit_ok;
}

int run_slot_remove(const slot_command& command) {
    const auto scope = scope_of(command, /*writes=*/true);
    const std::uint32_t id = node_in(scope, command.nodes.front());
    // A paused node, or one without its storage, is silent, but comes back.
    if (scope.nodelist.contains(id) && !command.force) {
        throw setup_error(exit_unsafe,
                          fmt::format("node {} is still in corosync.conf; remove it from the "
                                      "cluster first, or stop its daemons and use --force",
                                      id));
    }
    remove_slot(scope.volumes, id);
    show_slots(command, scope);
    return exit_ok;
}

}  // namespace

verb add_slot(CLI::App& app) {
    auto options = std::make_shared<slot_command>();
    CLI::App* const command =
        app.add_subcommand("slot", "Show, assign and free the nodes' slots on the volumes");
    command->require_subcommand(1);
    CLI::App* const list = command->add_subcommand("list", "Show which node owns which slot");
    CLI::App* const add = command->add_subcommand(
        "add", "Give nodes a slot; needed for node ids above the number of slots");
    CLI::App* const remove =
        command->add_subcommand("remove", "Free the slot of a node that has left the cluster");
    add->add_option("NODE", options->nodes, "node ids or names; default: all in corosync.conf");
    add->add_flag("--force", options->force, "even if corosync.conf is for another cluster");
    remove->add_option("NODE", options->nodes, "a node id or name")->required()->expected(1);
    remove->add_flag("--force", options->force,
                     "even if corosync.conf lists the node, or is for another cluster");
    for (CLI::App* const each : {list, add, remove}) {
        each->add_option("--volume", options->volumes,
                         "a volume, once for each; default: all in diskhb.toml")
            ->allow_extra_args(false);
        each->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
        each->add_flag("--json", options->json, "print JSON");
    }
    return {command, [options, list, add] {
                if (list->parsed()) {
                    return show_slots(*options, scope_of(*options, /*writes=*/false)) ? exit_ok
                                                                                      : exit_failed;
                }
                return add->parsed() ? run_slot_add(*options) : run_slot_remove(*options);
            }};
}

}  // namespace diskhb::cli
