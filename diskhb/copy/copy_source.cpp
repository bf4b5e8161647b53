// SPDX-License-Identifier: BSD-3-Clause
#include "copy/copy_source.hpp"

#include "device/volume_error.hpp"
#include "engine/engine_thread.hpp"
#include "engine/volume_loss.hpp"

namespace diskhb::copy {

opened_source open_source(const std::string& path, const std::string& cluster_name,
                          device::backend how, std::uint32_t node_id, const volume_key& key) {
    device::path_source from(path, device::path_source::access::read_only, how);
    auto opened = device::open_volume(from, cluster_name, engine::superblock_timeout,
                                      device::volume_use::reading, key);
    const auto slots =
        opened ? device::read_slots(*opened->device, opened->superblock, format::block_kind::table,
                                    engine::superblock_timeout)
               : opened.error();
    opened_source source;
    if (!slots) {
        source.error = device::volume_error(path, slots.error()).what();
        source.io_errno = engine::errno_of(slots.error());
        source.is_refused = engine::is_refusal(slots.error());
    } else if (slots->slot_of(node_id) == format::no_slot) {
        source.error = path + ": " + format::no_slot_text(*slots, node_id);
        source.is_refused = true;
    } else {
        source.device = std::move(opened->device);
        source.superblock = std::move(opened->superblock);
        source.slot = slots->slot_of(node_id);
    }
    return source;
}

}  // namespace diskhb::copy
