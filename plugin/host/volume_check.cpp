// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/volume_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <optional>

#include "device/volume.hpp"
#include "device/volume_error.hpp"
#include "plugin/host/service_account.hpp"

namespace diskhb::ringd {
namespace {

using access = device::path_source::access;

struct checked_volume : format::superblock {
    format::slot_map slots;
};

void check_slots(const daemon_config& config, const ring_config& ring,
                 const format::slot_map& slots) {
    auto nodes = ring.engine.peers;
    nodes.insert(nodes.begin(), config.node_id);
    for (const std::uint32_t id : nodes) {
        if (slots.slot_of(id) == format::no_slot) {
            throw setup_error(exit_config, ring.volume + ": " + format::no_slot_text(slots, id));
        }
    }
}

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

// Opens and checks a volume. Returns nullopt if the volume does not exist.
std::optional<checked_volume> look_at(const daemon_config& config, const std::string& path,
                                      access how) {
    device::path_source source(path, how);
    const auto& key = config.rings.front().engine.key;
    const auto opened =
        device::open_volume(source, "", device::volume_timeout, device::volume_use::writing, key);
    if (opened.has_error() && opened.error() == boost::system::errc::no_such_file_or_directory) {
        return std::nullopt;
    }
    if (!opened) {
        throw device::volume_error(path, opened.error());
    }
    const auto& found = opened->superblock;
    if (found.cluster_name != config.cluster_name) {
        throw setup_error(exit_cluster,
                          fmt::format("{}: belongs to cluster '{}', but corosync.conf is for "
                                      "cluster '{}': set the right volume in diskhb.toml",
                                      path, found.cluster_name, config.cluster_name));
    }
    const auto needed =
        how == access::read_write ? daemon::volume_access::write : daemon::volume_access::read;
    for (const auto& why : {daemon::why_closed_to_service(path, needed),
                            found.is_sealed() ? daemon::why_key_is_closed(key.file) : ""}) {
        if (!why.empty()) {
            throw setup_error(exit_permission, why);
        }
    }
    const auto slots = device::read_slots(*opened->device, found, format::block_kind::table,
                                          device::volume_timeout);
    if (!slots) {
        throw device::volume_error(path, slots.error());
    }
    return checked_volume{found, *slots};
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
        const auto found = look_at(config, area.path, access::read_only);
        if (!found) {
            text += fmt::format(
                "ring {}: {} is missing; data from nodes {} will be received once it appears\n",
                ring.interface, area.path, fmt::join(area.nodes, ", "));
            continue;
        }
        if (send) {
            check_receive_volume(area.path, *found, ring.volume, *send);
            check_same_slots(area, found->slots, ring.volume, send->slots);
        }
        text += fmt::format("ring {}: {} is a copy of volume {}\n", ring.interface, area.path,
                            format::to_string(found->volume_uuid));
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

std::string check_ring(const daemon_config& config, const ring_config& ring,
                       std::map<std::string, std::string>& paths) {
    const auto found = look_at(config, ring.volume, access::read_write);
    std::string text;
    if (found) {
        refuse_twin(ring, *found, paths);
        check_slots(config, ring, found->slots);
        text = fmt::format("ring {}: {} is a volume of cluster '{}' with {} slots\n",
                           ring.interface, ring.volume, found->cluster_name, found->geometry.slots);
    } else {
        text = fmt::format("ring {}: {} is missing; this node joins the ring when it appears\n",
                           ring.interface, ring.volume);
    }
    return text + check_receive_volumes(config, ring, found);
}

}  // namespace

std::string check_volumes(const daemon_config& config) {
    std::string text;
    std::map<std::string, std::string> paths;
    for (const auto& ring : config.rings) {
        text += check_ring(config, ring, paths);
    }
    return text;
}

}  // namespace diskhb::ringd
