// SPDX-License-Identifier: BSD-3-Clause
// The payload of a frame of kind set_datagram: datagrams for several nodes that are equal except
// for a few bytes (doc/design/format.md, "Frames"). Pure functions over spans; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "format/frame.hpp"

namespace diskhb::format {

// Datagrams are combined only if they differ within this many bytes at their beginning: the IPv6
// and UDP headers. A reader accepts differences anywhere.
inline constexpr std::size_t set_header_bytes = 48;

// Whether two frames are datagrams for single nodes whose payloads can be combined.
bool are_combinable(const frame& one, const frame& other) noexcept;

// Upper bound on the payload size of a set of `nodes` datagrams of this size.
std::size_t set_payload_bytes_max(std::size_t nodes, std::size_t datagram_bytes) noexcept;

// Appends one frame for all `members`, with the submission time of the first. REQUIRES: the members
// are combinable, have different destinations, and set_payload_bytes_max() fits a frame and the
// area.
void append_datagram_set(std::span<std::byte> area, std::size_t& offset,
                         std::span<const frame> members) noexcept;

// A checked payload. Points into the bytes that it was decoded from.
class datagram_set {
  public:
    // Error: malformed.
    static result<datagram_set> decode(std::span<const std::byte> payload) noexcept;

    std::size_t size() const noexcept { return members_.size() / member_bytes_; }
    slot_index slot(std::size_t index) const noexcept;  // REQUIRES: index < size()
    std::optional<std::size_t> index_of(slot_index wanted) const noexcept;
    // Rebuilds the datagram of one member in `buffer`, which must be as long as the payload.
    std::span<const std::byte> datagram(std::size_t index,
                                        std::span<std::byte> buffer) const noexcept;

  private:
    std::span<const std::byte> ranges_;
    std::span<const std::byte> members_;
    std::span<const std::byte> common_;
    std::size_t member_bytes_ = 1;
};

}  // namespace diskhb::format
