// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/slot_change.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <thread>

#include "base/owned_fd.hpp"
#include "base/printable.hpp"
#include "plugin/volume/tools/live_nodes.hpp"

namespace diskhb::cli {
namespace {

// A concurrent command that saw the slot free has written its reservation by then (Fischer's
// protocol, in Lamport, "A Fast Mutual Exclusion Algorithm", 1987).
constexpr std::chrono::seconds read_back_after{2};
// Bounds the attempts on a device that loses writes.
constexpr std::size_t rounds_per_volume = 20;

volume_slots slots_on(const slot_volume& volume) {
    const auto& known = volume.opened.superblock;
    auto slots = read_volume_slots(volume.path, *volume.opened.device, known);
    slots.is_replica = volume.is_replica;
    const auto found = device::read_superblocks(*volume.opened.device, io_timeout);
    if (!found.best()) {
        throw volume_error(volume.path, found.best().error());
    }
    if (found.best()->volume_uuid != known.volume_uuid) {
        throw setup_error(
            exit_volume,
            volume.path +
                ": was replaced by another volume; check the device, and run the command again");
    }
    return slots;
}

void write_slots(const slot_volume& volume, const std::vector<slot_write>& writes) {
    const auto& superblock = volume.opened.superblock;
    const auto& geometry = superblock.geometry;
    volume_io access(volume.path, *volume.opened.device, geometry.block_bytes);
    for (const slot_write& each : writes) {
        std::vector<std::byte> block(geometry.block_bytes);
        if (each.node_id != 0) {
            format::encode_reservation(block, each.table, geometry, format::sealer(superblock),
                                       each.slot, each.node_id);
        }
        const bool is_quorum = each.table == format::block_kind::quorum;
        access.write(
            is_quorum ? geometry.quorum_offset(each.slot) : geometry.table_offset(each.slot),
            block);
    }
    // The blocks must survive a power failure of the storage.
    const owned_fd file(open(volume.path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0 || fsync(file.get()) != 0) {
        throw volume_error(volume.path, {errno, boost::system::system_category()});
    }
}

// Writes the reservations that the volume lacked when it was `seen`. Returns whether it lacked any.
bool reserve(const slot_volume& volume, const volume_slots& seen, const slot_assignment& wanted) {
    const auto writes =
        volume.is_replica ? std::vector<slot_write>() : missing_reservations(seen, wanted);
    if (writes.empty()) {
        return false;
    }
    // Read again, so that little time passes between the last read and the writes.
    const auto now = slots_on(volume);
    const bool is_unchanged = std::ranges::all_of(writes, [&](const slot_write& each) {
        return now.ring.owner(each.slot).node_id == seen.ring.owner(each.slot).node_id &&
               now.quorum.owner(each.slot).node_id == seen.quorum.owner(each.slot).node_id;
    });
    if (is_unchanged) {
        write_slots(volume, writes);
    }
    if (is_unchanged && writes.front().table == format::block_kind::table) {
        fmt::print(stderr, "diskhb: {}: reserved; reading back in {} s\n", printable(volume.path),
                   read_back_after.count());
        std::this_thread::sleep_for(read_back_after);
        write_slots(volume, corrections(slots_on(volume), writes));
    }
    return true;
}

// Clears the quorum block first: a command that is interrupted must not leave the slot free for
// reservations while diskhb-quorumd can still find it.
std::vector<slot_write> clearing(const volume_slots& slots, std::uint32_t node_id) {
    std::vector<slot_write> writes;
    for (const auto table : {format::block_kind::quorum, format::block_kind::table}) {
        const auto& map = table == format::block_kind::quorum ? slots.quorum : slots.ring;
        for (format::slot_index slot = 0; slot < map.slots(); ++slot) {
            if (map.owner(slot).node_id == node_id) {
                writes.push_back({table, slot, 0});
            }
        }
    }
    return writes;
}

}  // namespace

volume_slots read_volume_slots(const std::string& path, device::block_device& device,
                               const format::superblock& volume) {
    const auto read = [&](format::block_kind table) {
        const auto slots = device::read_slots(device, volume, table, io_timeout);
        if (!slots) {
            throw volume_error(path, slots.error());
        }
        return *slots;
    };
    return {path, read(format::block_kind::table), read(format::block_kind::quorum)};
}

void add_slots(std::vector<slot_volume>& volumes, const std::set<std::uint32_t>& nodes,
               const std::set<std::uint32_t>& nodelist) {
    // All hosts take the volumes in the same order, so the first volume decides between them.
    std::ranges::sort(volumes, {}, [](const slot_volume& each) {
        return std::pair(each.is_replica, each.opened.superblock.volume_uuid);
    });
    std::size_t index = 0;
    for (std::size_t round = 0; round < rounds_per_volume * volumes.size(); ++round) {
        std::vector<volume_slots> seen;
        std::ranges::transform(volumes, std::back_inserter(seen), slots_on);
        const auto wanted = assign_slots(seen, nodes, nodelist);
        index = 0;
        while (!reserve(volumes[index], seen[index], wanted)) {
            if (++index == volumes.size()) {
                return;
            }
        }
    }
    throw setup_error(exit_volume, volumes[index].path +
                                       ": does not keep the reservations; check the storage, and "
                                       "whether another host is changing the slots");
}

void remove_slot(const std::vector<slot_volume>& volumes, std::uint32_t node_id) {
    const auto look = [&] {
        std::vector<node_trace> traces;
        for (const auto& each : volumes) {
            traces.push_back(
                trace_of(each.path, *each.opened.device, each.opened.superblock, node_id));
        }
        return traces;
    };
    const auto is_cleared = [&](const slot_volume& each) {
        return clearing(slots_on(each), node_id).empty();
    };
    if (std::ranges::all_of(volumes, is_cleared)) {
        fmt::print(stderr, "diskhb: node {} has no block on the volumes; nothing to remove\n",
                   node_id);
        return;
    }
    const auto first = look();
    const auto time =
        read_back_after + std::ranges::max(first, {}, &node_trace::dead_after).dead_after;
    fmt::print(stderr, "diskhb: watching node {} for {} s\n", node_id,
               std::chrono::ceil<std::chrono::seconds>(time).count());
    const auto end = std::chrono::steady_clock::now() + time;
    do {
        std::this_thread::sleep_for(std::chrono::milliseconds(250));
        if (look() != first) {
            // The set-up runs this on several nodes at once, and one of them is the first.
            std::this_thread::sleep_for(read_back_after);
            if (std::ranges::all_of(volumes, is_cleared)) {
                return;
            }
            throw setup_error(exit_in_use, fmt::format("node {} is still writing to its slot; stop "
                                                       "diskhbd and diskhb-quorumd there first",
                                                       node_id));
        }
    } while (std::chrono::steady_clock::now() < end);
    for (const auto& each : volumes) {
        if (!each.is_replica) {
            write_slots(each, clearing(slots_on(each), node_id));
        }
    }
}

}  // namespace diskhb::cli
