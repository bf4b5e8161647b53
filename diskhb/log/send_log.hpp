// SPDX-License-Identifier: BSD-3-Clause
// Tracks where a node's next batch goes in its log, and which part of the log is still valid.
// Performs no I/O; used only by the flusher thread.
//
// A batch is written first and committed when its write has completed. Only then may a table block
// include it in [tail, head), the part of the log that peers may read. The tail advances early
// enough that the next write, including padding, does not touch this part; in a roomy log, the next
// two writes.
#pragma once

#include <cstdint>
#include <vector>

#include "format/geometry.hpp"

namespace diskhb::log {

// Maximum length of a batch on a volume with this geometry. Part of the on-disk format: readers
// read this much in one I/O.
constexpr std::uint32_t longest_batch_bytes(const format::geometry& geometry) noexcept {
    const std::uint64_t third =
        geometry.log_bytes / 3 / geometry.block_bytes * geometry.block_bytes;
    return static_cast<std::uint32_t>(third < (1 << 20) ? third : (1 << 20));
}

// Whether a log has room for a batch that is written before the last one has been announced, and
// for a reader that is several batches behind.
constexpr bool is_roomy(const format::geometry& geometry, std::uint32_t batch_bytes) noexcept {
    return geometry.log_bytes >= std::uint64_t{batch_bytes} * 8;
}

struct log_start {
    std::uint64_t position = 0;  // a multiple of the log size
    std::uint64_t sequence = 0;
};

class send_log {
  public:
    // batch_bytes: maximum length of the batches that we write; a multiple of the block size, at
    // most longest_batch_bytes().
    send_log(const format::geometry& geometry, std::uint32_t batch_bytes, log_start start = {});

    struct placement {
        std::uint64_t position = 0;          // position of the batch
        std::uint64_t padding_position = 0;  // position of the padding that precedes the batch
        std::uint64_t padding_bytes = 0;     // 0: no padding needed
    };
    // Returns where to write a batch of this length so that it does not cross the end of the log.
    placement place(std::uint32_t length_bytes) const noexcept;
    // Must be called when the write at that placement has completed. first_sequence: number of the
    // batch's first frame. If it is higher than head_sequence(), the frames in between were never
    // written to the log, because a write failed.
    void commit(const placement& at, std::uint32_t length_bytes, std::uint64_t first_sequence,
                std::uint32_t frame_count) noexcept;
    // Invalidates everything in the log, after the volume was lost or our clock has stopped.
    // Positions and sequence numbers are not reset.
    void forget(std::uint64_t next_sequence) noexcept;

    std::uint64_t tail() const noexcept;
    std::uint64_t tail_sequence() const noexcept;
    std::uint64_t head() const noexcept { return head_; }
    std::uint64_t head_sequence() const noexcept { return head_sequence_; }

  private:
    struct entry {
        std::uint64_t position = 0;
        std::uint64_t first_sequence = 0;
    };
    void push(const entry& added) noexcept;
    void drop_overwritten_next() noexcept;

    std::uint64_t ring_bytes_;
    std::uint64_t block_bytes_;
    std::uint64_t reserve_bytes_;  // maximum number of bytes that those writes may touch
    std::uint64_t head_;
    std::uint64_t head_sequence_;
    std::vector<entry> entries_;  // a ring buffer with room for one batch per block
    std::size_t first_ = 0;
    std::size_t used_ = 0;
};

}  // namespace diskhb::log
