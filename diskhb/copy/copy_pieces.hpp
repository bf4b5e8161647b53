// SPDX-License-Identifier: BSD-3-Clause
// Tracks the pieces of a log in transit from source to target, ordered by position, and the part of
// the log that is on the target. Owns the buffers, but performs no I/O. Not thread-safe.
//
// Each piece is read, written and checked. The check uses the tail in a table block that was read
// after the piece: nothing from the tail on had been overwritten by then. Reading, writing and
// checking of different pieces overlap, but the part on the target grows in order.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "device/block_device.hpp"
#include "format/geometry.hpp"

namespace diskhb::copy {

// The best size of a piece for this volume and rate (0: no limit).
std::uint32_t piece_bytes_for(const format::geometry& geometry,
                              std::uint64_t rate_bytes_per_s) noexcept;

class copy_pieces {
  public:
    // Allocates `count` buffers of piece_bytes each; their total size must not exceed the size of
    // the log.
    copy_pieces(std::size_t count, std::uint32_t piece_bytes, std::uint64_t log_bytes);

    // The target contains positions [held_from, held_to) of the current incarnation's log.
    // Everything before read_to has been read or is being read.
    std::uint64_t held_from() const noexcept { return held_from_; }
    std::uint64_t held_to() const noexcept { return held_to_; }
    std::uint64_t read_to() const noexcept { return read_to_; }

    // Discards everything and restarts at `position`. Pieces in flight complete without effect.
    void begin_at(std::uint64_t position) noexcept;
    // Takes a free buffer for the next piece, which extends neither beyond `end` nor across the end
    // of the log. Returns nullopt if no buffer is free or there is nothing to read.
    struct piece_io {
        std::size_t index = 0;
        std::uint64_t position = 0;
        std::span<std::byte> bytes;
    };
    std::optional<piece_io> begin_read(std::uint64_t end) noexcept;
    // Call when the piece has been read. `next_table_read` is the number of the first table
    // read that begins after that.
    void on_read(std::size_t index, std::uint64_t next_table_read) noexcept;
    // Call when table read number `table_read` has shown that nothing from `tail` on had been
    // overwritten. An unchecked piece before `tail` may be damaged. Normally, held_from() then
    // advances to `tail`. But if the piece begins at `spare_to` or later, it is dropped along with
    // all later pieces, so that everything before it remains usable.
    void check(std::uint64_t tail, std::uint64_t table_read, std::uint64_t spare_to) noexcept;
    // The next piece to write, if it has been read and ends no later than `limit`.
    std::optional<piece_io> next_write(std::uint64_t limit) const noexcept;
    // Call before writing a piece. Returns false if the piece is no longer needed and must not be
    // written; otherwise, call on_written() once it has been written.
    bool begin_write(std::size_t index) noexcept;
    void on_written(std::size_t index) noexcept;

    // Whether everything before `position` has been read and checked.
    bool is_checked_to(std::uint64_t position) const noexcept;
    std::size_t reading() const noexcept { return reading_; }
    std::size_t writing() const noexcept { return writing_; }
    // Whether a piece has been read and is waiting for a table read to check it.
    bool wants_check() const noexcept;
    std::size_t memory_bytes() const noexcept { return pieces_.size() * piece_bytes_; }

  private:
    enum class progress : std::uint8_t { free, reading, read, writing, written };
    struct piece {
        std::unique_ptr<device::aligned_buffer> buffer;
        std::uint64_t position = 0;
        std::uint32_t bytes = 0;
        progress at = progress::free;
        bool is_forgotten = false;  // in flight, but no longer needed
        bool is_checked = false;
        std::uint64_t checked_by = 0;  // number of the first table read that can check this piece
        std::uint64_t end() const noexcept { return position + bytes; }
    };

    void release(piece& entry) noexcept;
    void drop(std::size_t from) noexcept;
    void retire() noexcept;

    std::uint32_t piece_bytes_;
    std::uint64_t ring_bytes_;
    std::vector<piece> pieces_;
    std::vector<std::size_t> free_;
    std::deque<std::size_t> order_;  // indices into pieces_, sorted by position
    std::size_t reading_ = 0;
    std::size_t writing_ = 0;
    // Writes in flight whose data is no longer needed. They must complete before another write
    // begins.
    std::size_t forgotten_writes_ = 0;
    std::uint64_t held_from_ = 0;
    std::uint64_t held_to_ = 0;
    std::uint64_t read_to_ = 0;
};

}  // namespace diskhb::copy
