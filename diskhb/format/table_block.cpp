// SPDX-License-Identifier: BSD-3-Clause
#include "format/table_block.hpp"

#include <algorithm>

#include "base/bytes.hpp"
#include "format/extension.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t node_id_at = 96;
constexpr std::size_t state_at = 100;
constexpr std::size_t ack_count_at = 102;
constexpr std::size_t clock_at = 104;
constexpr std::size_t tail_at = 112;
constexpr std::size_t tail_sequence_at = 120;
constexpr std::size_t head_at = 128;
constexpr std::size_t head_sequence_at = 136;
constexpr std::size_t inline_bytes_at = 144;
constexpr std::size_t inline_count_at = 148;
constexpr std::size_t statement_at = 152;
constexpr std::size_t extension_bytes_at = 184;
constexpr std::size_t reserved_at = 188;
constexpr std::size_t skippable_at = 192;
static_assert(skippable_at + sizeof(skippable_frames) == table_fixed_bytes);
static_assert(statement_at + node_statement_bytes == extension_bytes_at);
constexpr std::size_t acks_at = table_fixed_bytes;
// Guaranteed space for inline frames, enough for a few small ones.
constexpr std::size_t inline_bytes_least = 512;
constexpr bool has_room(std::uint32_t block_bytes) noexcept {
    return acks_at + slots_most(block_bytes) * acknowledgement_bytes + table_extension_bytes_max +
               inline_bytes_least <=
           block_bytes;
}
static_assert(has_room(block_bytes_min) && has_room(2 * block_bytes_min));

// Offset of the extension; the inline frames follow it.
std::size_t extension_at(const geometry& geometry) noexcept {
    return acks_at + geometry.slots * acknowledgement_bytes;
}

bool log_is_sound(const table_header& header, const geometry& geometry) noexcept {
    const std::uint64_t block_mask = geometry.block_bytes - 1;
    return header.head - header.tail <= geometry.log_bytes &&
           ((header.head | header.tail) & block_mask) == 0 &&
           compare_wrapping(header.tail_sequence, header.head_sequence) <= 0;
}

bool known(std::uint16_t state) noexcept {
    return state == static_cast<std::uint16_t>(node_state::running) ||
           state == static_cast<std::uint16_t>(node_state::stopped);
}

void load_header(table_header& header, std::span<const std::byte> block,
                 const envelope& fields) noexcept {
    header.node_id = load<std::uint32_t>(block, node_id_at);
    header.state = static_cast<node_state>(load<std::uint16_t>(block, state_at));
    header.incarnation = fields.incarnation;
    header.sequence = fields.sequence;
    header.clock_ns = load<std::uint64_t>(block, clock_at);
    header.tail = load<std::uint64_t>(block, tail_at);
    header.tail_sequence = load<std::uint64_t>(block, tail_sequence_at);
    header.head = load<std::uint64_t>(block, head_at);
    header.head_sequence = load<std::uint64_t>(block, head_sequence_at);
    header.statement = load_statement(block, statement_at);
    std::ranges::copy(block.subspan(skippable_at, header.skippable.size()),
                      std::as_writable_bytes(std::span(header.skippable)).begin());
}

// Locates and checks the extension and the inline frames; returns false if they do not fit or are
// invalid.
bool load_areas(table_view& view, std::span<const std::byte> block,
                const geometry& geometry) noexcept {
    const std::size_t room_bytes = block.size() - extension_at(geometry);
    const auto extension_bytes = load<std::uint32_t>(block, extension_bytes_at);
    const auto inline_bytes = load<std::uint32_t>(block, inline_bytes_at);
    if (extension_bytes > room_bytes || inline_bytes > room_bytes - extension_bytes) {
        return false;
    }
    view.acknowledgements = block.subspan(acks_at, geometry.slots * acknowledgement_bytes);
    view.extension = block.subspan(extension_at(geometry), extension_bytes);
    view.inline_frames = block.subspan(extension_at(geometry) + extension_bytes, inline_bytes);
    view.inline_count = load<std::uint32_t>(block, inline_count_at);
    const auto extension = check_extension(view.extension);
    const auto counted = count_frames(view.inline_frames);
    if (!extension || !counted) {
        return false;
    }
    view.unknown_records = extension->unknown_records;
    return *counted == view.inline_count;
}

}  // namespace

std::size_t inline_capacity_bytes(const geometry& geometry) noexcept {
    return geometry.block_bytes - extension_at(geometry) - table_extension_bytes_max;
}

void encode_table(std::span<std::byte> block, const geometry& geometry, const sealer& volume,
                  const table_header& header, std::span<const acknowledgement> acks,
                  std::span<const std::byte> inline_frames, std::uint32_t inline_count,
                  std::span<const std::byte> extension, std::optional<slot_index> place) noexcept {
    DISKHB_ASSERT(block.size() == geometry.block_bytes && acks.size() == geometry.slots);
    const slot_index slot = place.value_or(default_slot(header.node_id));
    DISKHB_ASSERT(slot < geometry.slots);
    DISKHB_ASSERT(header.incarnation != 0 && log_is_sound(header, geometry));
    DISKHB_ASSERT(inline_frames.size() <= inline_capacity_bytes(geometry));
    DISKHB_ASSERT(extension.size() <= table_extension_bytes_max && extension.size() % 8 == 0);
    store(block, node_id_at, header.node_id);
    store(block, state_at, static_cast<std::uint16_t>(header.state));
    store(block, ack_count_at, geometry.slots);
    store(block, clock_at, header.clock_ns);
    store(block, tail_at, header.tail);
    store(block, tail_sequence_at, header.tail_sequence);
    store(block, head_at, header.head);
    store(block, head_sequence_at, header.head_sequence);
    store(block, inline_bytes_at, static_cast<std::uint32_t>(inline_frames.size()));
    store(block, inline_count_at, inline_count);
    store_statement(block, statement_at, header.statement);
    store(block, extension_bytes_at, static_cast<std::uint32_t>(extension.size()));
    store_zeros(block, reserved_at, skippable_at - reserved_at);
    store_bytes(block, skippable_at, std::as_bytes(std::span(header.skippable)));
    std::size_t offset = acks_at;
    for (const acknowledgement& ack : acks) {
        store(block, offset, ack.incarnation);
        store(block, offset + 8, ack.read_sequence);
        store(block, offset + 16, ack.message_sequence);
        store(block, offset + 24, ack.beat);
        offset += acknowledgement_bytes;
    }
    store_bytes(block, offset, extension);
    offset += extension.size();
    store_bytes(block, offset, inline_frames);
    offset += inline_frames.size();
    store_zeros(block, offset, block.size() - offset);

    envelope fields;
    fields.kind = block_kind::table;
    fields.slot = slot;
    fields.length_bytes = geometry.block_bytes;
    fields.volume_uuid = volume.volume_uuid();
    fields.incarnation = header.incarnation;
    fields.sequence = header.sequence;
    fields.place = geometry.table_offset(fields.slot);
    volume.close(block, fields, header.node_id);
}

result<table_view> decode_table(std::span<const std::byte> block, const geometry& geometry,
                                const sealer& volume, slot_index slot) noexcept {
    const auto fields = unseal(block, block_kind::table);
    if (!fields) {
        return fields.error();
    }
    if (const auto error =
            check_identity(*fields, volume.volume_uuid(), slot, geometry.table_offset(slot))) {
        return error;
    }
    const auto opened = volume.open(block, *fields);
    if (!opened) {
        return opened.error();
    }
    block = *opened;
    if (fields->length_bytes != geometry.block_bytes || fields->incarnation == 0) {
        return errc::malformed;
    }
    table_view view;
    load_header(view, block, *fields);
    if (!known(load<std::uint16_t>(block, state_at)) || view.node_id == 0 ||
        load<std::uint16_t>(block, ack_count_at) != geometry.slots ||
        !log_is_sound(view, geometry) ||
        !load_areas(view, block.first(geometry.block_bytes), geometry)) {
        return errc::malformed;
    }
    return view;
}

acknowledgement acknowledgement_of(const table_view& view, slot_index slot) noexcept {
    const std::size_t offset = slot * acknowledgement_bytes;
    return {load<std::uint64_t>(view.acknowledgements, offset),
            load<std::uint64_t>(view.acknowledgements, offset + 8),
            load<std::uint64_t>(view.acknowledgements, offset + 16),
            load<std::uint64_t>(view.acknowledgements, offset + 24)};
}

}  // namespace diskhb::format
