// SPDX-License-Identifier: BSD-3-Clause
// Frames: the contents of batches and of the inline area of table blocks (doc/design/format.md,
// "Frames"). Pure functions over spans; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "diskhb/error.hpp"
#include "format/geometry.hpp"

namespace diskhb::format {

// On-disk format: do not change the values.
enum class frame_kind : std::uint8_t {
    datagram = 1,      // delivered at most once
    message = 2,       // one piece of a reliable, ordered message
    echo_request = 3,  // for `diskhb ping`; answered by the engine of the receiving node
    echo_reply = 4,
    set_datagram = 5,    // one datagram for multiple nodes, with some bytes specific to each
    daemon_message = 6,  // message from one daemon to another, not from a client
    test = 254,          // known only to programs built with DISKHB_TEST_FEATURE
};
// Whether this program handles frames of this kind; others are skipped and counted.
bool is_known(frame_kind kind) noexcept;

// Offsets: 0 payload length u32, 4 destination u16, 6 kind u8, 7 length of the header extension u8
// (in units of 8 bytes), 8 submitted_ns u64; then the header extension, which readers skip; then
// the payload, padded with zeros to a multiple of 8 bytes.
inline constexpr std::size_t frame_header_bytes = 16;
// Offsets in the payload of a daemon_message: 0 topic u16, 2 reserved (6 bytes), 8 message.
inline constexpr std::size_t daemon_message_header_bytes = 8;

struct frame {
    slot_index destination = every_slot;
    frame_kind kind = frame_kind::datagram;
    std::uint64_t submitted_ns = 0;      // when the frame was submitted, by the writer's clock
    std::span<const std::byte> payload;  // up to max_payload_bytes; may be empty
};

constexpr std::size_t frame_bytes(std::size_t payload_bytes) noexcept {
    return frame_header_bytes + (payload_bytes + 7) / 8 * 8;
}

// Appends a frame at `offset` and advances `offset` past it. Returns false and writes nothing if
// the frame does not fit.
bool append_frame(std::span<std::byte> area, std::size_t& offset, const frame& content) noexcept;
// Appends a frame with the header fields of `content`, and returns its payload for the caller to
// fill. REQUIRES: the frame fits.
std::span<std::byte> append_frame_header(std::span<std::byte> area, std::size_t& offset,
                                         const frame& content, std::size_t payload_bytes) noexcept;
// Like append_frame(), but for a frame that is already encoded.
bool append_encoded(std::span<std::byte> area, std::size_t& offset,
                    std::span<const std::byte> encoded) noexcept;

// Iterates over the frames in an area without copying. After an error, next() keeps returning that
// error.
class frame_reader {
  public:
    explicit frame_reader(std::span<const std::byte> area) noexcept : area_(area) {}
    bool at_end() const noexcept { return offset_ == area_.size(); }
    // Returns malformed if a frame extends beyond the area. The kind of the frame may be unknown to
    // this program; see is_known().
    result<frame> next() noexcept;

  private:
    std::span<const std::byte> area_;
    std::size_t offset_ = 0;
};

// The number of frames in the area, or the first error.
result<std::uint32_t> count_frames(std::span<const std::byte> area) noexcept;

}  // namespace diskhb::format
