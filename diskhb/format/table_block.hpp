// SPDX-License-Identifier: BSD-3-Clause
// A node's block in the node table: its beat, the extent of its log, its acknowledgements for all
// peers, and its newest frames inline (doc/design/format.md, "Node table"). Pure functions;
// thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "format/envelope.hpp"
#include "format/frame.hpp"
#include "format/node_statement.hpp"
#include "format/sealer.hpp"

namespace diskhb::format {

// On-disk format: do not change the values.
enum class node_state : std::uint16_t { running = 1, stopped = 2 };

// How far a node has read the log of one peer; all zero if it has not read any of it. Offsets: 0
// incarnation, 8 read_sequence, 16 message_sequence, 24 beat; each u64.
struct acknowledgement {
    std::uint64_t incarnation = 0;       // the peer's incarnation
    std::uint64_t read_sequence = 0;     // all frames with lower numbers were read or lost
    std::uint64_t message_sequence = 0;  // all message pieces with lower numbers were delivered
    std::uint64_t beat = 0;              // beat of the newest table block accepted from the peer
    bool operator==(const acknowledgement&) const = default;
};
inline constexpr std::size_t acknowledgement_bytes = 32;

// Offsets in the block: 96 node_id u32, 100 state u16, 102 ack count u16, 104 clock_ns u64, 112
// tail u64, 120 tail_sequence u64, 128 head u64, 136 head_sequence u64, 144 inline bytes u32, 148
// inline count u32, 152 node statement (node_statement.hpp), 184 extension bytes u32, 188 reserved
// (4 bytes), 192 skippable (64 x u8), 256 acknowledgements (one per slot), then the extension
// (records, see extension.hpp), the inline frames, and zeros.
inline constexpr std::size_t table_fixed_bytes = 256;
// Maximum extension size when writing a table block. Readers accept any extension that fits in the
// block.
inline constexpr std::size_t table_extension_bytes_max = 256;

// At index slot % 64: that node needs none of this many frames before head_sequence.
using skippable_frames = std::array<std::uint8_t, 64>;

struct table_header {
    std::uint32_t node_id = 0;  // Corosync node id, not 0; the block's offset determines the slot
    node_state state = node_state::running;
    std::uint64_t incarnation = 0;
    std::uint64_t sequence = 0;  // the beat: incremented with each write of this block
    std::uint64_t clock_ns = 0;  // the writer's clock when it encoded this block
    // The log of this incarnation: batches at positions [tail, head) with frames numbered
    // [tail_sequence, head_sequence). The inline frames continue the numbering.
    std::uint64_t tail = 0;
    std::uint64_t tail_sequence = 0;
    std::uint64_t head = 0;
    std::uint64_t head_sequence = 0;
    node_statement statement{};
    skippable_frames skippable{};
    bool operator==(const table_header&) const = default;
};

struct table_view : table_header {
    std::span<const std::byte> acknowledgements;  // encoded, one per slot: see acknowledgement_of
    std::span<const std::byte> extension;         // encoded records; see find_record
    std::span<const std::byte> inline_frames;     // encoded frames; frame_reader iterates over them
    std::uint32_t inline_count = 0;
    std::uint32_t unknown_records = 0;  // number of unknown records in the extension
};

// Space for inline frames in a table block whose extension has the maximum size.
std::size_t inline_capacity_bytes(const geometry& geometry) noexcept;

// Encodes the block for `place` (default: the node's default slot), with its envelope and checksum.
// REQUIRES: acks.size() == slots; inline_frames contains inline_count complete frames and fits in
// inline_capacity_bytes(); the extension contains complete records, at most
// table_extension_bytes_max.
void encode_table(std::span<std::byte> block, const geometry& geometry, const sealer& volume,
                  const table_header& header, std::span<const acknowledgement> acks,
                  std::span<const std::byte> inline_frames, std::uint32_t inline_count,
                  std::span<const std::byte> extension = {},
                  std::optional<slot_index> place = {}) noexcept;

// Verifies the envelope, checks that the block belongs to that slot, then validates all fields.
// Malformed unless state and ack count are valid, node_id and incarnation are not 0, head - tail <=
// log_bytes, head and tail are multiples of the block size, tail_sequence is not after
// head_sequence, and the contents of the extension and the inline area are valid. Positions and
// sequences are compared modulo 2^64. The spans point into `block`, or, if the volume is sealed,
// into `volume` (sealer::open).
result<table_view> decode_table(std::span<const std::byte> block, const geometry& geometry,
                                const sealer& volume, slot_index slot) noexcept;

// REQUIRES: slot is less than the number of slots on the volume that the view was read from.
acknowledgement acknowledgement_of(const table_view& view, slot_index slot) noexcept;

}  // namespace diskhb::format
