// SPDX-License-Identifier: BSD-3-Clause
// Batches: the unit in which a node appends frames to its log (doc/design/format.md, "Logs"). Pure
// functions; thread-safe.
#pragma once

#include <cstdint>
#include <span>

#include "format/envelope.hpp"
#include "format/frame.hpp"
#include "format/sealer.hpp"

namespace diskhb::format {

// Offsets in the batch: 0 envelope (`place` is the batch's position in the log, `sequence` the
// number of its first frame), 96 frame count u32, 100 size of the frames u32, 104 advance u64
// (distance to the next batch: the length of this batch or, if it is padding, the rest of the lap),
// 112 size of the extension u32, 116 reserved (12 bytes), 128 extension (records, see
// extension.hpp), then frames, then zeros up to the end of the batch.
inline constexpr std::size_t batch_header_bytes = 128;

struct batch_identity {
    uuid volume_uuid{};
    slot_index slot = 0;
    std::uint64_t incarnation = 0;
    std::uint64_t position = 0;  // where the batch starts in the log; a multiple of the block size
    const sealer* seal = nullptr;  // null: the volume is unsealed
};

struct batch_view {
    std::uint64_t first_sequence = 0;
    std::uint32_t frame_count = 0;
    std::uint32_t length_bytes = 0;
    std::uint64_t advance_bytes = 0;
    std::uint32_t unknown_records = 0;  // number of unknown records in the extension
    std::span<const std::byte> frames;  // encoded frames; frame_reader iterates over them
};

// Size of a batch on the volume, rounded up to whole blocks. frames_bytes: size of its frames and
// extension.
std::uint32_t batch_length_bytes(const geometry& geometry, std::size_t frames_bytes) noexcept;

// Completes a batch in place: writes the header with the checksum. `buffer` must start with
// batch_header_bytes of free space, followed by frames_bytes of encoded frames, and be at least
// batch_length_bytes() long; the remainder is zeroed. Returns the bytes to write. REQUIRES: the
// batch does not cross the end of the log.
std::span<const std::byte> seal_batch(std::span<std::byte> buffer, const geometry& geometry,
                                      const batch_identity& identity, std::uint64_t first_sequence,
                                      std::uint32_t frame_count, std::size_t frames_bytes) noexcept;

// Encodes a padding batch: one block that skips the rest of the lap, so that the next batch starts
// a new lap.
std::span<const std::byte> seal_padding(std::span<std::byte> buffer, const geometry& geometry,
                                        const batch_identity& identity,
                                        std::uint64_t next_sequence) noexcept;

// Decodes and checks the batch at the start of `bytes`. Errors: those of unseal() (truncated if the
// batch is longer than `bytes`); foreign; misplaced (another slot or offset); stale (another
// incarnation, or an earlier lap); lapped (a later lap); those of sealer::open(); malformed
// (inconsistent fields). Positions are compared modulo 2^64.
result<batch_view> decode_batch(std::span<const std::byte> bytes, const geometry& geometry,
                                const batch_identity& expected) noexcept;

}  // namespace diskhb::format
