// SPDX-License-Identifier: BSD-3-Clause
#include "engine/volume_opener.hpp"

#include "device/exclusive_hold.hpp"

namespace diskhb::engine {

result<opened_queue> device_opener::open(unsigned depth) {
    if (probe_) {
        if (const auto seen = device::open_volume(*probe_, cluster_name_, timeout_, use_, key_);
            !seen) {
            return seen.error();
        }
    }
    auto opened = device::open_volume(*source_, cluster_name_, timeout_, use_, key_);
    if (!opened) {
        return opened.error();
    }
    // Once sealed, always sealed.
    key_.allows_unsealed = key_.allows_unsealed && !opened->superblock.is_sealed();
    const auto slots = device::read_slots(*opened->device, opened->superblock,
                                          format::block_kind::table, timeout_);
    if (!slots) {
        return slots.error();
    }
    if (use_ == device::volume_use::writing) {
        device::hold_exclusively(*opened->device);
    }
    volume_identity identity(opened->superblock, opened->first_block, opened->device->place());
    return opened_queue{std::move(opened->superblock), std::move(identity),
                        opened->device->make_queue(depth), *slots};
}

}  // namespace diskhb::engine
