// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/table_reader.hpp"

#include <cstring>

#include "base/assert.hpp"
#include "base/crc32c.hpp"

namespace diskhb::quorumd {

table_reader::table_reader(const format::geometry& geometry, const format::sealer& volume)
    : geometry_(geometry),
      sealer_(volume),
      bytes_(geometry.table_bytes()),
      blocks_(geometry.slots),
      sightings_(geometry.slots),
      slots_(geometry.slots) {}

std::span<const sighting> table_reader::read(std::span<const std::byte> table) {
    DISKHB_ASSERT(table.size() == bytes_.size());
    const std::size_t block_bytes = geometry_.block_bytes;
    for (format::slot_index slot = 0; slot < geometry_.slots; ++slot) {
        const auto block = table.subspan(slot * block_bytes, block_bytes);
        std::byte* const last = bytes_.data() + slot * block_bytes;
        // bytes_ is all zeros at first, like an empty slot, so a slot that is empty from the start
        // counts as unchanged.
        if (std::memcmp(last, block.data(), block_bytes) != 0) {
            std::memcpy(last, block.data(), block_bytes);
            sightings_[slot] = decode(slot, block);
        }
    }
    return sightings_;
}

sighting table_reader::decode(format::slot_index slot, std::span<const std::byte> block) {
    auto decoded = format::decode_quorum(block, geometry_, sealer_, slot);
    const bool is_written = decoded && decoded->incarnation != format::reservation_incarnation;
    slots_.note(
        slot, is_written
                  ? format::slot_owner{decoded->node_id, format::slot_content::written}
                  : format::owner_in(block, format::block_kind::quorum, geometry_, sealer_, slot));
    if (is_written) {
        blocks_[slot] = std::move(*decoded);
        const auto& content = blocks_[slot];
        return {sighting::kind::intact,
                {content.incarnation, content.sequence},
                &content,
                sealer_.is_sealed()};
    }
    if (decoded || decoded.error() == errc::empty_block) {
        return {};
    }
    return {sighting::kind::unreadable, {0, crc32c_of(block)}, nullptr};
}

}  // namespace diskhb::quorumd
