// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/volume_claims.hpp"

#include <fmt/format.h>

#include "format/superblock.hpp"

namespace diskhb::quorumd {

void volume_claims::release(std::size_t index) {
    const std::lock_guard lock(mutex_);
    claims_[index] = {};
}

std::optional<std::string> volume_claims::claim(std::size_t index, const std::string& path,
                                                const format::uuid& volume_uuid,
                                                const format::device_identity& device) {
    const std::lock_guard lock(mutex_);
    for (std::size_t other = 0; other < claims_.size(); ++other) {
        const claim_record& taken = claims_[other];
        if (!taken.known || other == index) {
            continue;
        }
        if (taken.volume_uuid == volume_uuid) {
            return fmt::format(
                "has the same uuid {} as {}: one is a copy of the other, or both are the same "
                "volume; list each volume only once",
                format::to_string(volume_uuid), taken.path);
        }
        if (device.domain != 0 && taken.device == device) {
            return fmt::format("is the same device as {}; list each device only once", taken.path);
        }
    }
    claim_record& own = claims_[index];
    if (own.known && own.volume_uuid != volume_uuid) {
        return fmt::format(
            "is not the same volume as before: its uuid was {} and is now {}; restore the original "
            "volume, or restart diskhb-quorumd on all nodes",
            format::to_string(own.volume_uuid), format::to_string(volume_uuid));
    }
    own = {true, path, volume_uuid, device};
    return std::nullopt;
}

}  // namespace diskhb::quorumd
