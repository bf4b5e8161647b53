// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/commands/volume_change.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string_view>

#include "diskhb/error.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::quorumd {

namespace {

// `stating`: the status of the daemon, or a node in it.
template <class Stating>
std::string volume_phase(const Stating& stating) {
    return stating.volume_set ? stating.volume_set->phase : "not stated";
}

bool is_live(const control::quorum_node& node) {
    return node.state == "running" || node.state == "starting";
}

path_set paths_except(const control::quorum_daemon_status& status, std::string_view set) {
    path_set paths;
    for (const auto& volume : status.volumes) {
        if (volume.set != set) {
            paths.insert(volume.path);
        }
    }
    return paths;
}

path_set paths_in_force(const control::quorum_daemon_status& status) {
    return paths_except(status, "new");
}

// Empty unless a change is in progress on this node.
path_set paths_to_come(const control::quorum_daemon_status& status) {
    return paths_except(status, "in force");
}

path_set as_set(const std::vector<std::string>& paths) { return {paths.begin(), paths.end()}; }

std::string paths_text(const path_set& paths) { return fmt::format("{}", fmt::join(paths, ", ")); }

std::string node_list(const std::vector<std::string>& nodes) {
    return fmt::format("{} {}", nodes.size() == 1 ? "node" : "nodes", fmt::join(nodes, ", "));
}

[[noreturn]] void refuse_step(const control::quorum_daemon_status& status, const std::string& why) {
    throw setup_error(exit_unsafe,
                      fmt::format("{} (in force: {})", why, paths_text(paths_in_force(status))));
}

// Why the current step is not complete on this node.
std::string obstacle(const control::quorum_daemon_status& status) {
    for (const auto& volume : status.volumes) {
        if (volume.state != "ok") {
            return fmt::format("volume {} is {}{}{}", volume.path, volume.state,
                               volume.error.empty() ? "" : ": ", volume.error);
        }
    }
    std::vector<std::string> waits;
    if (status.volume_set) {
        for (const std::uint32_t node : status.volume_set->change_waits_for) {
            waits.push_back(std::to_string(node));
        }
    }
    return waits.empty() ? "this node has not yet written its blocks to enough volumes"
                         : node_list(waits) +
                               " must take part in the change first: run diskhb quorum volumes "
                               "change there, or stop diskhb-quorumd there";
}

// What the other live nodes have yet to do. REQUIRES: this node is stable.
std::string wait_for_others(const control::quorum_daemon_status& status) {
    const auto ours = status.volume_set.value_or(control::quorum_volume_set{});
    std::vector<std::string> following;
    std::vector<std::string> joint;
    for (const auto& node : status.nodes) {
        const auto phase = volume_phase(node);
        // This node's own entry is its last block, which may be older than `ours`.
        if (node.node == status.node || !is_live(node) || phase == "not stated") {
            continue;
        }
        const auto theirs = node.volume_set.value_or(control::stated_volumes{});
        const auto name = cli::node_text(node.node, node.name);
        // A joint node follows only a higher generation.
        if (phase == "joint" && theirs.generation >= ours.generation) {
            joint.push_back(name);
        } else if (phase != "stable") {
            following.push_back(name);
        } else if (theirs.digest != ours.digest) {
            refuse_step(status, fmt::format("node {} uses other volumes than this node: compare "
                                            "diskhb quorum status on both",
                                            name));
        }
    }
    if (!joint.empty()) {
        refuse_step(status, fmt::format("a change is in progress on {} but not on this node: run "
                                        "diskhb quorum volumes take-back there, or change here",
                                        node_list(joint)));
    }
    return following.empty() ? std::string()
                             : node_list(following) + " must stop using the other volumes";
}

}  // namespace

std::string wait_to_begin(const control::quorum_daemon_status& status,
                          const quorum_volume_keys& file) {
    if (volume_phase(status) != "stable") {
        return {};
    }
    return paths_in_force(status) == as_set(file.new_volumes) ? wait_for_others(status)
                                                              : obstacle(status);
}

std::string next_after_begin(const control::quorum_daemon_status& status,
                             const quorum_volume_keys& file) {
    if (volume_phase(status) == "stable") {
        return next_after_end(as_set(file.new_volumes));
    }
    std::vector<std::string> apart;
    for (const auto& node : status.nodes) {
        const auto phase = volume_phase(node);
        if (is_live(node) && phase != "joint" && phase != "leaving") {
            apart.push_back(cli::node_text(node.node, node.name));
        }
    }
    return apart.empty() ? "on one node, run diskhb quorum volumes finish"
                         : "run diskhb quorum volumes change on " + node_list(apart);
}

path_set volumes_meant(change_end end, const control::quorum_daemon_status& status,
                       const quorum_volume_keys& file) {
    const bool is_finish = end == change_end::finish;
    const auto to_come = paths_to_come(status);
    const bool is_changing = !to_come.empty();
    if (is_finish && is_changing && volume_phase(status) == "stable") {
        refuse_step(status, fmt::format("this node cannot use the new volumes yet: {}; repair "
                                        "that, or run diskhb quorum volumes take-back",
                                        obstacle(status)));
    }
    auto result = is_finish && is_changing ? to_come : paths_in_force(status);
    if (is_changing && file.new_volumes.empty()) {
        return result;
    }
    // The daemon does not say how its last change ended, so only the file tells what is meant.
    if (!file.problem.empty()) {
        refuse_step(status, fmt::format("no volume change is in progress on this node, and the "
                                        "volumes that are meant are unknown: {}; name the "
                                        "daemon's file with --config",
                                        file.problem));
    }
    const bool is_new = is_finish && !file.new_volumes.empty();
    const auto named = as_set(is_new ? file.new_volumes : file.volumes);
    if (named != result) {
        const auto in_file = fmt::format("'{}' in {} is {}", is_new ? "new_volumes" : "volumes",
                                         file.path, paths_text(named));
        refuse_step(status,
                    is_changing
                        ? fmt::format("{}, but this step would keep {}: correct the file", in_file,
                                      paths_text(result))
                        : fmt::format("{}, but no change to that is in progress on this node: set "
                                      "'volumes' to the volumes in force; to replace them, set "
                                      "'new_volumes' and run diskhb quorum volumes change",
                                      in_file));
    }
    return result;
}

std::string wait_to_end(change_end end, const control::quorum_daemon_status& status,
                        const path_set& meant) {
    if (volume_phase(status) != "stable") {
        return obstacle(status);
    }
    if (paths_in_force(status) != meant) {
        refuse_step(status, fmt::format("the change was {} meanwhile: to use {}, change the "
                                        "volumes again",
                                        end == change_end::finish ? "taken back" : "finished",
                                        paths_text(meant)));
    }
    return wait_for_others(status);
}

std::string next_after_end(const path_set& in_force) {
    return fmt::format(
        "on every node, remove 'new_volumes' from [quorum], and make sure that 'volumes' names "
        "the volumes in force: {}",
        paths_text(in_force));
}

}  // namespace diskhb::quorumd
