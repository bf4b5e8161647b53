// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/findings/placement_check.hpp"

#include <fmt/format.h>

namespace diskhb::volume {
namespace {

finding unsafe(std::string text, std::string fix = "use a LUN or a partition instead") {
    return {finding::severity::advice, std::move(text), std::move(fix), "storage"};
}

// The other kinds have metadata of their own, which each host's kernel caches and rewrites.
bool is_plain(const logical_volume& logical) {
    const auto& layout = logical.layout;
    return (layout == "linear" || layout == "striped" || layout == "linear,striped") &&
           logical.role == "public";
}

// How ocf:heartbeat:LVM-activate gives the group to one node; empty if it does not.
std::string mark_of_owner(const logical_volume& logical) {
    if (!logical.system_id.empty()) {
        return "system ID " + logical.system_id;
    }
    const bool has_tag = ("," + logical.group_tags + ",").contains(",pacemaker,");
    return has_tag ? "tag pacemaker" : "";
}

finding reservation_warning(const std::string& path, const std::string& agent,
                            bool is_quorum_volume) {
    if (is_quorum_volume) {
        return unsafe(
            fmt::format("{}: {} reserves its LUN, so a node that starts may get no vote from it "
                        "until it is unfenced, which needs quorum",
                        path, agent),
            "put the quorum disk on a LUN that no fence device names");
    }
    return {finding::severity::note,
            fmt::format("{}: {} reserves its LUN, so a node that starts may have no ring until "
                        "Pacemaker has unfenced it",
                        path, agent),
            "a LUN that no fence device names avoids that", "storage"};
}

}  // namespace

std::optional<finding> obstacle_in(const placement& place) {
    if (place.has_exclusive_lock) {
        return unsafe(
            "is an RBD image with the exclusive lock, and a node that breaks the lock gets its "
            "holder blocklisted with all its images",
            "create one with rbd create --image-feature layering");
    }
    if (!place.logical) {
        return std::nullopt;
    }
    const auto& logical = *place.logical;
    if (!logical.problem.empty()) {
        return unsafe(
            fmt::format("is a logical volume that could not be examined ({})", logical.problem),
            "make sure that lvs lists it, and run this as root");
    }
    if (!is_plain(logical)) {
        return unsafe(fmt::format(
            "is a logical volume with the layout {} and the role {}, which LVM corrupts if it is "
            "active on several nodes",
            logical.layout, logical.role));
    }
    if (!logical.lock_type.empty()) {
        return unsafe(fmt::format(
            "is in the volume group {} of lvmlockd, which needs a running cluster to start, and "
            "cannot stop while diskhb has the volume open; a failed stop gets the node fenced",
            logical.group));
    }
    if (const auto mark = mark_of_owner(logical); !mark.empty()) {
        return unsafe(fmt::format(
            "is in the volume group {}, which belongs to one node ({}), and cannot move while "
            "diskhb has the volume open; a failed stop gets the node fenced",
            logical.group, mark));
    }
    if (logical.neighbours != 0) {
        return unsafe(fmt::format(
            "shares the volume group {} with {} other logical volume{}; after a pvmove or lvremove "
            "on one node, the other nodes would write to extents that LVM gives away",
            logical.group, logical.neighbours, logical.neighbours == 1 ? "" : "s"));
    }
    if (!logical.is_active_at_boot) {
        return unsafe("is a logical volume that LVM does not activate at boot",
                      fmt::format("run vgchange --setautoactivation y {0} && lvchange "
                                  "--setautoactivation y {0}/{1} && lvchange -kn {0}/{1}",
                                  logical.group, logical.name));
    }
    return std::nullopt;
}

std::optional<finding> quorum_obstacle_in(const std::string& path, const placement& place,
                                          bool is_needed_by_majority) {
    if (!place.fence_agent.empty()) {
        return reservation_warning(path, place.fence_agent, true);
    }
    if (place.is_beside_sbd && is_needed_by_majority) {
        return unsafe(path +
                          ": shares its LUN with SBD, which would reset all nodes if that LUN "
                          "failed while one node is down",
                      "name another LUN with --quorum-volume");
    }
    return std::nullopt;
}

std::vector<finding> placement_warnings(const std::string& path, const placement& place,
                                        bool is_quorum_volume) {
    std::vector<finding> found;
    if (const auto obstacle = obstacle_in(place)) {
        found.push_back(unsafe(path + ": " + obstacle->text, obstacle->fix));
    } else if (place.logical) {
        found.push_back(
            {finding::severity::note,
             path + ": is a logical volume, and LVM tells no other node of a change to it",
             fmt::format("never move, resize or snapshot it, add no other volume to the group {}, "
                         "and let lvm.conf activate it at boot",
                         place.logical->group),
             "storage"});
    }
    if (place.has_twin || !place.multipath_map.empty()) {
        found.push_back({finding::severity::note,
                         path + ": is one of several paths to its LUN, and fails with that path",
                         place.has_twin ? "let multipathd make a map of them, and name that"
                                        : "name " + place.multipath_map + " instead",
                         "storage"});
    }
    if (!place.fence_agent.empty()) {
        found.push_back(reservation_warning(path, place.fence_agent, is_quorum_volume));
    }
    return found;
}

}  // namespace diskhb::volume
