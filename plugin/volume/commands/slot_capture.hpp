// SPDX-License-Identifier: BSD-3-Clause
// Extracts the frames in one slot of a volume, for `diskhb capture`: the frames that the node's
// table block refers to, and older frames, from earlier laps and incarnations, that have not been
// overwritten yet. Counts the missing frames. Performs no I/O. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "format/batch.hpp"
#include "format/superblock.hpp"
#include "format/table_block.hpp"

namespace diskhb::cli {

struct captured_frame {
    std::uint64_t sequence = 0;
    std::uint64_t submitted_ns = 0;  // by the writer's clock
    format::frame_kind kind = format::frame_kind::datagram;
    std::vector<std::byte> payload;
    std::uint64_t missing_before = 0;  // number of frames missing just before this one
    bool is_announced = true;          // false: the table block does not refer to the frame yet
};

// One incarnation of a node's daemon.
struct captured_incarnation {
    std::uint64_t incarnation = 0;
    bool is_latest = false;
    std::vector<captured_frame> frames;  // in order of their sequence numbers
    std::uint64_t missing = 0;           // number of frames missing after the first captured one
};

struct slot_capture {
    boost::system::error_code table_error;           // why the table block cannot be decoded
    std::optional<format::table_header> header;      // set if the table block is intact
    std::vector<captured_incarnation> incarnations;  // the latest incarnation is last
    // Number of log blocks that do not belong to an intact batch, by error.
    std::map<std::string, std::uint64_t> unreadable;
};

// Extracts all frames in the slot. `ring` is the slot's entire log.
slot_capture capture_slot(std::span<const std::byte> table_block, std::span<const std::byte> ring,
                          const format::superblock& volume, format::slot_index slot);

// Follows a running node: returns each new frame once, with the number of frames missed.
class slot_follower {
  public:
    slot_follower(const format::superblock& volume, format::slot_index slot)
        : volume_(&volume), sealer_(volume), slot_(slot) {}

    struct range {
        std::uint64_t position = 0;
        std::uint64_t bytes = 0;
    };
    // Processes the slot's table block, which the caller has just read. Returns the part of the log
    // to read next, which never crosses the log's end; nullopt if there is nothing to read, or if
    // the block is not intact. The first call skips all frames that are already on the volume.
    std::optional<range> on_table(std::span<const std::byte> block);
    // Processes the bytes read from the last returned part of the log. Returns the next part to
    // read, like on_table().
    std::optional<range> on_ring(std::span<const std::byte> bytes);
    // The frames found since the last call. Inline frames, which are stored in the table block
    // itself, are included only after on_table() or on_ring() has returned nullopt.
    std::vector<captured_frame> take();

    std::uint64_t incarnation() const noexcept { return header_.incarnation; }
    std::uint64_t missing() const noexcept { return missing_; }

  private:
    std::optional<range> wanted();
    void add_area(std::span<const std::byte> area, std::uint64_t first_sequence);

    const format::superblock* volume_;
    format::sealer sealer_;
    format::slot_index slot_;
    format::table_header header_;
    std::vector<std::byte> inline_frames_;
    std::uint64_t position_ = 0;
    std::uint64_t next_sequence_ = 0;
    std::uint64_t missing_ = 0;
    unsigned failures_ = 0;  // consecutive failed reads at position_
    std::vector<captured_frame> found_;
};

}  // namespace diskhb::cli
