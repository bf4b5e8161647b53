// SPDX-License-Identifier: BSD-3-Clause
// Records which volume each configured path refers to, so that no volume counts
// twice in a majority, and this node's slot, which must be the same on all volumes. Thread-safe.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "format/quorum_block.hpp"

namespace diskhb::quorumd {

class volume_claims {
  public:
    explicit volume_claims(std::size_t volumes) : claims_(volumes) {}

    // Frees the index, so that another volume can claim it.
    void release(std::size_t index);
    // Assigns the volume with this uuid, on this device, to `index`. Returns nullopt on success,
    // otherwise the reason for rejecting the volume: the uuid or the device already belongs to
    // another index, or `index` belongs to a volume with another uuid.
    std::optional<std::string> claim(std::size_t index, const std::string& path,
                                     const format::uuid& volume_uuid,
                                     const format::device_identity& device);
    // Makes `slot` this node's slot, unless a volume has given it one before. Returns slot().
    format::slot_index claim_slot(format::slot_index slot) noexcept {
        format::slot_index unset = format::no_slot;
        slot_.compare_exchange_strong(unset, slot);
        return slot_;
    }
    // no_slot until a volume has been opened.
    format::slot_index slot() const noexcept { return slot_; }

  private:
    struct claim_record {
        bool known = false;
        std::string path;
        format::uuid volume_uuid{};
        format::device_identity device;
    };

    std::mutex mutex_;
    std::vector<claim_record> claims_;
    std::atomic<format::slot_index> slot_{format::no_slot};
};

}  // namespace diskhb::quorumd
