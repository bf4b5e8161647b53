// SPDX-License-Identifier: BSD-3-Clause
// Intact blocks and frames for the targets of the library to start from.
#include <initializer_list>
#include <string>

#include "channel/wire.hpp"
#include "format/batch.hpp"
#include "format/extension.hpp"
#include "format/quorum_block.hpp"
#include "format/superblock.hpp"
#include "format/table_block.hpp"
#include "fuzz_target.hpp"

namespace diskhb::fuzz {
namespace {

std::size_t append_frames(std::span<std::byte> area, std::initializer_list<std::size_t> sizes) {
    std::size_t offset = 0;
    for (const std::size_t size : sizes) {
        const buffer payload(size, std::byte{0x42});
        const bool fits = format::append_frame(
            area, offset, {format::every_slot, format::frame_kind::datagram, 1000, payload});
        fuzz::require(fits, "the frame fits");
    }
    return offset;
}

// Two records of an unknown type.
buffer unknown_records() {
    buffer area(format::record_bytes(5) + format::record_bytes(40));
    std::size_t offset = 0;
    for (const std::size_t size : {5U, 40U}) {
        const buffer value(size, std::byte{0x17});
        fuzz::require(
            format::append_record(area, offset, {static_cast<format::record_type>(77), value}),
            "the record fits");
    }
    return area;
}

buffer table_seed(std::initializer_list<std::size_t> sizes, const buffer& extension = {}) {
    const auto geometry = fuzz::geometry();
    format::table_header header;
    header.node_id = fuzz::slot + 1;
    header.incarnation = fuzz::incarnation;
    header.sequence = 7;
    header.tail = 4096;
    header.head = 16384;
    header.head_sequence = 12;
    buffer area(format::inline_capacity_bytes(geometry));
    area.resize(append_frames(area, sizes));
    const std::vector<format::acknowledgement> acks(geometry.slots, {1, 2, 3, 4});
    buffer block(geometry.block_bytes);
    format::encode_table(block, geometry, fuzz::cluster, header, acks, area,
                         static_cast<std::uint32_t>(sizes.size()), extension);
    return block;
}

format::quorum_block quorum_content(format::slot_index slot, format::grant_state granting) {
    format::quorum_block block;
    block.node_id = slot + 1U;
    block.state = format::quorum_state::running;
    block.incarnation = fuzz::incarnation + slot;
    block.sequence = 9;
    block.ready = true;
    block.ring = {1, 28};
    block.ring_members.set(slot);
    block.joined = {format::next_ballot(600, slot), block.incarnation};
    block.linger_ms = 13000;
    block.clock_ns = 123456;
    block.echoes[0] = {fuzz::incarnation, 8};
    block.granting = granting;
    if (granting != format::grant_state::none) {
        block.value = {block.joined.number, block.ring, block.ring_members};
        block.accepted = block.value.epoch;
        block.vote = format::vote_state::yes;
        block.vote_epoch = block.value.epoch;
    }
    return block;
}

buffer quorum_seed(format::grant_state granting, const buffer& more = {}) {
    const auto geometry = fuzz::geometry();
    buffer block(geometry.block_bytes);
    format::quorum_block content = quorum_content(fuzz::slot, granting);
    content.volumes.phase =
        more.empty() ? format::volume_set_phase::not_stated : format::volume_set_phase::joint;
    format::encode_quorum(block, geometry, fuzz::cluster, content, more);
    return block;
}

buffer batch_seed(std::initializer_list<std::size_t> sizes) {
    const auto geometry = fuzz::geometry();
    const format::batch_identity identity{fuzz::cluster, fuzz::slot, fuzz::incarnation,
                                          fuzz::position};
    buffer area(1 << 17);
    const std::size_t frames_bytes =
        append_frames(std::span(area).subspan(format::batch_header_bytes), sizes);
    const auto count = static_cast<std::uint32_t>(sizes.size());
    return copy_of(count == 0
                       ? format::seal_padding(area, geometry, identity, 5)
                       : format::seal_batch(area, geometry, identity, 5, count, frames_bytes));
}

buffer superblock_seed(std::uint32_t block_bytes) {
    format::superblock content;
    content.volume_uuid = fuzz::cluster;
    content.cluster_name = "cluster";
    content.geometry = format::make_geometry(block_bytes, 8, 1 << 20, 1 << 24).value();
    buffer block(block_bytes);
    format::encode_superblock(block, content, 0);
    return block;
}

}  // namespace

buffer volume_image() {
    const format::geometry wanted{4096, 4, format::log_bytes_min, 0};
    const auto geometry = format::make_geometry(wanted.block_bytes, wanted.slots, wanted.log_bytes,
                                                wanted.needed_bytes())
                              .value();
    buffer image(geometry.volume_bytes);
    const auto part = [&](std::uint64_t offset, std::size_t size) {
        return std::span(image).subspan(offset, size);
    };
    format::superblock content;
    content.volume_uuid = fuzz::cluster;
    content.cluster_name = "cluster";
    content.geometry = geometry;
    content.formatted_at_s = 1700000000;
    for (const std::uint64_t offset : {std::uint64_t{0}, geometry.superblock_copy_offset()}) {
        format::encode_superblock(part(offset, 4096), content, offset);
    }
    for (format::slot_index slot = 0; slot < 3; ++slot) {
        const std::uint64_t start = (slot + 2U) * geometry.log_bytes;
        format::batch_identity identity{fuzz::cluster, slot, fuzz::incarnation + slot,
                                        start - 12288};
        auto area = part(geometry.log_offset(slot, identity.position), 8192);
        std::size_t used = append_frames(area.subspan(format::batch_header_bytes), {5, 0, 100});
        format::seal_batch(area, geometry, identity, 9, 3, used);
        identity.position = start - 8192;
        format::seal_padding(part(geometry.log_offset(slot, identity.position), 4096), geometry,
                             identity, 12);
        identity.position = start;
        area = part(geometry.log_offset(slot, start), 16384);
        used = append_frames(area.subspan(format::batch_header_bytes), {1500, 9000});
        format::seal_batch(area, geometry, identity, 12, 2, used);

        buffer inline_area(200);
        inline_area.resize(append_frames(inline_area, {8, 60}));
        const format::table_header header{slot + 1U,
                                          format::node_state::running,
                                          identity.incarnation,
                                          7,
                                          123456,
                                          start - 12288,
                                          9,
                                          start + 12288,
                                          14,
                                          {1, 2, 3, 4, 5}};
        const std::vector<format::acknowledgement> acks(geometry.slots,
                                                        {fuzz::incarnation, 2, 3, 4});
        format::encode_table(part(geometry.table_offset(slot), 4096), geometry, fuzz::cluster,
                             header, acks, inline_area, 2);
        format::encode_quorum(part(geometry.quorum_offset(slot), 4096), geometry, fuzz::cluster,
                              quorum_content(slot, slot == 1 ? format::grant_state::granted
                                                             : format::grant_state::none));
    }
    return image;
}

namespace channel {
// A hello, and a stream of a few frames.
std::vector<buffer> seeds() {
    channels::hello said;
    said.cluster_name = "prod";
    said.from = {1, "orders"};
    said.to = {2, "stock"};
    said.incarnation = 5;
    said.known_incarnation = 6;
    said.wanted = 7;
    said.window_bytes = 4 << 20;
    said.heartbeat_us = 100'000;
    buffer stream;
    for (std::uint64_t i = 0; i < 4; ++i) {
        channels::frame_header header;
        const buffer payload(i == 3 ? 0 : 100 * i, std::byte{1});
        header.kind = i == 3 ? channels::frame_kind::beat : channels::frame_kind::message;
        header.sequence = i == 3 ? 0 : i;
        header.length_bytes = static_cast<std::uint32_t>(payload.size());
        header.payload_crc = i == 3 ? 0 : channels::crc_of(payload);
        const auto head = channels::encode_header(header);
        stream.append_range(head);
        stream.append_range(payload);
    }
    return {copy_of(channels::encode_hello(said)), stream};
}
}  // namespace channel

namespace table_block {
std::vector<buffer> seeds() {
    return {table_seed({}), table_seed({5, 0, 100}), table_seed({5, 0, 100}, unknown_records()),
            table_seed({format::inline_capacity_bytes(geometry()) - format::frame_header_bytes})};
}
}  // namespace table_block

namespace batch {
std::vector<buffer> seeds() {
    return {batch_seed({}), batch_seed({5, 0, 100}), batch_seed({1500, 1, 9000})};
}
}  // namespace batch

namespace superblock {
std::vector<buffer> seeds() { return {superblock_seed(4096), superblock_seed(16384)}; }
}  // namespace superblock

namespace quorum_block {
std::vector<buffer> seeds() {
    using format::grant_state;
    return {quorum_seed(grant_state::none), quorum_seed(grant_state::claimed),
            quorum_seed(grant_state::granted),
            quorum_seed(grant_state::granted, unknown_records())};
}
}  // namespace quorum_block
}  // namespace diskhb::fuzz
