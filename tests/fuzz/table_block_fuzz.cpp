// SPDX-License-Identifier: BSD-3-Clause
// An arbitrary table block must be rejected, or decoded to fields that are in range and views that
// lie within the block.
#include "format/table_block.hpp"

#include "format/extension.hpp"

#include "fuzz_target.hpp"

namespace diskhb::fuzz::table_block {
namespace {

void decode(std::span<const std::byte> block) {
    const auto volume = fuzz::geometry();
    const auto view = format::decode_table(block, volume, fuzz::cluster, fuzz::slot);
    if (!view) {
        return;
    }
    fuzz::require(view->node_id != 0, "the node has an id");
    fuzz::require(view->incarnation != 0, "an incarnation is not 0");
    fuzz::require(view->head - view->tail <= volume.log_bytes, "the log fits the ring");
    fuzz::require(fuzz::inside(view->inline_frames, block), "inline frames are inside");
    fuzz::require(fuzz::inside(view->acknowledgements, block), "acknowledgements are inside");
    fuzz::require(fuzz::inside(view->extension, block), "the extension is inside");
    if (const auto value = format::find_record(view->extension, format::record_type::test)) {
        fuzz::require(fuzz::inside(*value, view->extension), "a record is inside");
    }
    for (format::slot_index slot = 0; slot < volume.slots; ++slot) {
        format::acknowledgement_of(*view, slot);
    }
    format::frame_reader frames(view->inline_frames);
    for (std::uint32_t i = 0; i < view->inline_count; ++i) {
        const auto next = frames.next();
        fuzz::require(next && fuzz::inside(next->payload, block), "a frame is whole and inside");
    }
    fuzz::require(frames.at_end(), "the frames fill their area");
}

}  // namespace

void test(input bytes) {
    fuzz::with_and_without_repair(bytes, std::span<const char, 8>("DISKHBNT", 8), decode);
}

}  // namespace diskhb::fuzz::table_block
