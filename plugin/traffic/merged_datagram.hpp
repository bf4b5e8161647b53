// SPDX-License-Identifier: BSD-3-Clause
// A datagram whose IP packet holds many TCP segments (doc/design/traffic.md). Pure functions;
// thread-safe.
#pragma once

#include <array>

#include "base/bytes.hpp"

namespace diskhb::traffic {

// On-disk format: this byte, the size of a segment's data, and then the datagram as it would be
// for one segment. No IP packet and no datagram of the relay begins so.
inline constexpr std::byte merged_kind{5};
inline constexpr std::size_t merged_head_bytes = 3;

struct ring_datagram {
    std::span<const std::byte> bytes;
    std::uint16_t segment_bytes = 0;  // 0: not merged
};

inline std::array<std::byte, merged_head_bytes> merged_head(std::uint16_t segment_bytes) noexcept {
    std::array<std::byte, merged_head_bytes> head{merged_kind};
    store(head, 1, segment_bytes);
    return head;
}

inline ring_datagram without_merged_head(std::span<const std::byte> bytes) noexcept {
    if (bytes.size() <= merged_head_bytes || bytes.front() != merged_kind ||
        load<std::uint16_t>(bytes, 1) == 0) {
        return {bytes};
    }
    return {bytes.subspan(merged_head_bytes), load<std::uint16_t>(bytes, 1)};
}

}  // namespace diskhb::traffic
