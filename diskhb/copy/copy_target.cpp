// SPDX-License-Identifier: BSD-3-Clause
#include "copy/copy_target.hpp"

#include <fmt/format.h>

#include "device/claim.hpp"
#include "device/same_place.hpp"
#include "device/volume.hpp"
#include "device/volume_error.hpp"
#include "engine/volume_loss.hpp"

namespace diskhb::copy {

namespace {

// Timeout for one superblock read.
constexpr auto timeout = std::chrono::seconds(5);

// Why the volume is not a copy of the source; empty if it is one.
std::string difference(const format::superblock& source, const format::superblock& found) {
    if (found.volume_uuid != source.volume_uuid) {
        return fmt::format(
            "has uuid {} and cluster name '{}': it is not a copy of the source volume (uuid {})",
            format::to_string(found.volume_uuid), found.cluster_name,
            format::to_string(source.volume_uuid));
    }
    if (found.geometry != source.geometry || found.cluster_name != source.cluster_name) {
        return "has the same uuid as the source volume, but a different geometry or cluster name";
    }
    return {};
}

}  // namespace

copy_target open_target(const std::string& source_path, const format::superblock& source,
                        const std::string& target_path, device::backend how,
                        std::optional<format::slot_index> slot) {
    copy_target outcome;
    if (device::is_same_place(source_path, target_path)) {
        outcome.error = fmt::format("{} is the source volume itself", target_path);
        outcome.is_refused = true;
        return outcome;
    }
    device::path_source target(target_path, device::path_source::access::read_write, how);
    auto device = target.open();
    if (!device) {
        outcome.error = device::volume_error(target_path, device.error()).what();
        outcome.io_errno = engine::errno_of(device.error());
        return outcome;
    }
    // Claim the slot before reading anything: if an earlier request is hanging in the
    // device, a read would hang too.
    if (slot &&
        device::claim(**device, source.geometry.table_offset(*slot), source.geometry.block_bytes)) {
        outcome.error = fmt::format(
            "{}: another diskhb-copyd is writing to this node's slot on this volume, or the device "
            "has not yet completed an earlier request",
            target_path);
        return outcome;
    }
    const auto pair = device::read_superblocks(**device, timeout);
    const auto& found = pair.best();
    if (!found) {
        outcome.error = device::volume_error(target_path, found.error()).what();
        outcome.io_errno = engine::errno_of(found.error());
        outcome.is_refused =
            found.error().category() == error_category() && found.error() != errc::timed_out;
        if (outcome.is_refused && found.error() != errc::format_1) {
            outcome.error += fmt::format("; make it one with: diskhb format {} --copy-of {}",
                                         target_path, source_path);
        }
        return outcome;
    }
    const auto unlike = difference(source, *found);
    const auto unfit = device::check_superblock(*found, (*device)->size_bytes(),
                                                (*device)->block_bytes(), source.cluster_name);
    if (!unlike.empty() || unfit) {
        outcome.error =
            fmt::format("{}: {}", target_path, unlike.empty() ? unfit.message() : unlike);
        outcome.is_refused = true;
        return outcome;
    }
    outcome.superblock_offset = pair.first ? 0 : found->geometry.superblock_copy_offset();
    outcome.device = std::move(*device);
    return outcome;
}

}  // namespace diskhb::copy
