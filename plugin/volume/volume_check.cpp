// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/volume_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <optional>

#include "device/volume.hpp"
#include "device/volume_error.hpp"
#include "plugin/host/service_account.hpp"

namespace diskhb::daemon {

std::optional<checked_volume> check_volume(const std::string& path, const volume_demand& demand) {
    using enum device::path_source::access;
    const bool writes = demand.access == volume_access::write && !demand.only_looks;
    device::path_source source(path, writes ? read_write : read_only);
    const auto& key = demand.key;
    auto opened =
        device::open_volume(source, "", device::volume_timeout, device::volume_use::writing, key);
    if (opened.has_error() && opened.error() == boost::system::errc::no_such_file_or_directory) {
        return std::nullopt;
    }
    if (!opened) {
        throw device::volume_error(path, opened.error());
    }
    const auto& found = opened->superblock;
    if (found.cluster_name != demand.cluster_name) {
        throw setup_error(exit_cluster,
                          fmt::format("{}: belongs to cluster '{}', but corosync.conf is for "
                                      "cluster '{}': set the right volume in diskhb.toml, or run "
                                      "diskhb setup --apply if the cluster was renamed",
                                      path, found.cluster_name, demand.cluster_name));
    }
    for (const auto& why : {why_closed_to_service(path, demand.access),
                            found.is_sealed() ? why_key_is_closed(key.file) : ""}) {
        if (!why.empty()) {
            throw setup_error(exit_permission, why);
        }
    }
    const auto slots =
        device::read_slots(*opened->device, found, demand.table, device::volume_timeout);
    if (!slots) {
        throw device::volume_error(path, slots.error());
    }
    for (const std::uint32_t id : demand.nodes) {
        if (slots->slot_of(id) == format::no_slot) {
            throw setup_error(exit_config, path + ": " + format::no_slot_text(*slots, id));
        }
    }
    return checked_volume{std::move(*opened), *slots};
}

}  // namespace diskhb::daemon

namespace diskhb::ringd {
namespace {

using daemon::checked_volume;

// A node is read from the slot that it has on our send volume.
void check_same_slots(const receive_volume& area, const format::slot_map& theirs,
                      const std::string& send_path, const format::slot_map& ours) {
    for (const std::uint32_t id : area.nodes) {
        if (theirs.has_lost(id, ours.slot_of(id))) {
            throw setup_error(
                exit_config,
                fmt::format(
                    "{}: node {} does not have slot {}, as it has on the send volume {}; a node "
                    "needs the same slot at all sites: compare with 'diskhb slot list'",
                    area.path, id, ours.slot_of(id), send_path));
        }
    }
}

std::string geometry_text(const format::geometry& geometry) {
    return fmt::format("{} slots, rings of {} KiB and blocks of {} bytes", geometry.slots,
                       geometry.log_bytes / 1024, geometry.block_bytes);
}

void check_receive_volume(const std::string& path, const format::superblock& found,
                          const std::string& send_path, const format::superblock& send) {
    if (found.volume_uuid == send.volume_uuid) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: is the send volume {} under another name, or a copy of "
                "it (uuid {}); a receive volume must be a copy of the other nodes' send volume",
                path, send_path, format::to_string(send.volume_uuid)));
    }
    const auto& ours = send.geometry;
    const auto& theirs = found.geometry;
    if (theirs.slots != ours.slots || theirs.log_bytes != ours.log_bytes ||
        theirs.block_bytes != ours.block_bytes) {
        throw setup_error(
            exit_config,
            fmt::format("{}: has {}, but the send volume {} has {}: format the send volumes of all "
                        "sites with the same values (--slots, --ring-size)",
                        path, geometry_text(theirs), send_path, geometry_text(ours)));
    }
}

std::string check_receive_volumes(const daemon_config& config, const ring_config& ring,
                                  const std::optional<checked_volume>& send) {
    std::string text;
    for (const auto& area : ring.roles.receive_from) {
        const auto found = daemon::check_volume(
            area.path, {config.cluster_name, ring.engine.key, daemon::volume_access::read});
        if (!found) {
            text += fmt::format(
                "ring {}: {} is missing; data from nodes {} will be received once it appears\n",
                ring.interface, area.path, fmt::join(area.nodes, ", "));
            continue;
        }
        if (send) {
            check_receive_volume(area.path, found->superblock, ring.volume, send->superblock);
            check_same_slots(area, found->slots, ring.volume, send->slots);
        }
        text += fmt::format("ring {}: {} is a copy of volume {}\n", ring.interface, area.path,
                            format::to_string(found->superblock.volume_uuid));
    }
    return text;
}

// Rejects a volume that is configured under two names. `paths`: the volumes checked so far, by
// uuid.
void refuse_twin(const ring_config& ring, const format::superblock& found,
                 std::map<std::string, std::string>& paths) {
    const auto [other, is_new] = paths.emplace(format::to_string(found.volume_uuid), ring.volume);
    if (!is_new) {
        throw setup_error(exit_config,
                          fmt::format("ring {}: {} and {} are the same volume; give each ring its "
                                      "own volume, so that one failure does not stop both",
                                      ring.interface, ring.volume, other->second));
    }
}

}  // namespace

checked_rings check_volumes(const daemon_config& config, bool only_looks) {
    checked_rings checked;
    std::map<std::string, std::string> paths;
    for (const auto& ring : config.rings) {
        daemon::volume_demand demand{.cluster_name = config.cluster_name,
                                     .key = ring.engine.key,
                                     .only_looks = only_looks,
                                     .nodes = ring.engine.peers};
        demand.nodes.insert(demand.nodes.begin(), config.node_id);
        const auto found = daemon::check_volume(ring.volume, demand);
        if (found) {
            refuse_twin(ring, found->superblock, paths);
            checked.uuids[ring.link] = format::to_string(found->superblock.volume_uuid);
            checked.text += fmt::format("ring {}: {} is a volume of cluster '{}' with {} slots\n",
                                        ring.interface, ring.volume, config.cluster_name,
                                        found->superblock.geometry.slots);
        } else {
            checked.text +=
                fmt::format("ring {}: {} is missing; this node joins the ring when it appears\n",
                            ring.interface, ring.volume);
        }
        checked.text += check_receive_volumes(config, ring, found);
    }
    return checked;
}

}  // namespace diskhb::ringd
