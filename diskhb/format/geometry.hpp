// SPDX-License-Identifier: BSD-3-Clause
// The layout of a volume (doc/design/format.md, "Layout"). Pure functions; thread-safe.
#pragma once

#include <array>
#include <cstdint>

#include "diskhb/error.hpp"

namespace diskhb::format {

using uuid = std::array<std::uint8_t, 16>;
using slot_index = std::uint16_t;  // 0 .. slots-1

inline constexpr std::uint32_t block_bytes_min = 4096;
inline constexpr std::uint32_t block_bytes_max = 65536;
inline constexpr std::uint16_t slots_min = 2;
inline constexpr std::uint16_t slots_max = 128;

// Maximum number of slots for a block size: a table block contains one acknowledgement per slot and
// must leave room for frames.
constexpr std::uint16_t slots_most(std::uint32_t block_bytes) noexcept {
    return block_bytes <= block_bytes_min ? 96 : slots_max;
}

inline constexpr std::uint64_t log_bytes_min = 256 * 1024;
inline constexpr std::uint64_t log_bytes_max = 1ULL << 30;
// Maximum payload of a frame, which contains one datagram or one piece of a message.
inline constexpr std::uint32_t max_payload_bytes = 65536;
inline constexpr slot_index every_slot = 0xffff;  // as a destination: all nodes except the sender

// The slot that a node has unless the volume says otherwise (slot_map.hpp). Returns no_slot for an
// id outside 1 .. slots_max; a given volume may have fewer slots.
inline constexpr slot_index no_slot = 0xffff;
constexpr slot_index default_slot(std::uint32_t node_id) noexcept {
    return node_id >= 1 && node_id <= slots_max ? static_cast<slot_index>(node_id - 1) : no_slot;
}

// Layout parameters, chosen when the volume is formatted. Must be created with make_geometry.
struct geometry {
    std::uint32_t block_bytes = 0;   // power of two
    std::uint16_t slots = 0;         // slots_min .. slots_most(block_bytes)
    std::uint64_t log_bytes = 0;     // size of each slot's log; power of two
    std::uint64_t volume_bytes = 0;  // size up to the end of the superblock copy

    std::uint64_t table_offset() const noexcept { return block_bytes; }
    std::uint64_t table_bytes() const noexcept { return std::uint64_t{slots} * block_bytes; }
    std::uint64_t table_offset(slot_index slot) const noexcept {
        return table_offset() + std::uint64_t{slot} * block_bytes;
    }
    std::uint64_t quorum_offset() const noexcept { return table_offset() + table_bytes(); }
    std::uint64_t quorum_offset(slot_index slot) const noexcept {
        return quorum_offset() + std::uint64_t{slot} * block_bytes;
    }
    // Logs start at a multiple of 1 MiB, to align with RAID stripes and erase blocks.
    std::uint64_t logs_offset() const noexcept {
        constexpr std::uint64_t mib = 1 << 20;
        return (quorum_offset() + table_bytes() + mib - 1) / mib * mib;
    }
    // The last block before the logs; the tables never extend into it. `diskhb measure` writes to
    // it; its contents are never used.
    std::uint64_t scratch_offset() const noexcept { return logs_offset() - block_bytes; }
    std::uint64_t log_offset(slot_index slot) const noexcept {
        return logs_offset() + slot * log_bytes;
    }
    // Converts a position in a log to an offset on the volume.
    std::uint64_t log_offset(slot_index slot, std::uint64_t position) const noexcept {
        return log_offset(slot) + (position & (log_bytes - 1));
    }
    std::uint64_t superblock_copy_offset() const noexcept { return volume_bytes - block_bytes; }
    // The minimum size of a volume with this geometry.
    std::uint64_t needed_bytes() const noexcept {
        return logs_offset() + slots * log_bytes + block_bytes;
    }
    bool operator==(const geometry&) const = default;
};

// Errors: malformed if a value is out of range, if block_bytes or log_bytes is not a power of two,
// if a log has no room for three batches with a frame of maximum size (with blocks of 32 KiB or
// more, a log needs at least 512 KiB), or if the volume is too small. volume_bytes is rounded down
// to whole blocks.
result<geometry> make_geometry(std::uint32_t block_bytes, std::uint16_t slots,
                               std::uint64_t log_bytes, std::uint64_t volume_bytes) noexcept;

}  // namespace diskhb::format
