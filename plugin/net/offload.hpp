// SPDX-License-Identifier: BSD-3-Clause
// A packet socket sees packets that the NIC has merged, and checksums that a sender on the same
// host has left to a NIC. This makes of them what a cable would carry. A pure function;
// thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <span>

namespace diskhb::net {

// virtio_net_hdr, which PACKET_VNET_HDR puts before each frame. Its header is not valid C++.
struct offload_header {
    static constexpr std::uint8_t needs_checksum = 1;
    std::uint8_t flags = 0;
    std::uint8_t merge_type = 0;  // 0: not merged
    std::uint16_t header_bytes = 0;
    std::uint16_t segment_bytes = 0;
    std::uint16_t checksum_start = 0;  // from the start of the frame
    std::uint16_t checksum_offset = 0;
};

// Writes each complete IP packet to the start of `buffer`, and calls `take` with its size. Yields
// nothing for what it does not understand, such as merged packets of a tunnel.
void undo_offloads(const offload_header& offloads, std::span<const std::byte> packet,
                   std::span<std::byte> buffer, const std::function<void(std::size_t)>& take);

// The IP packet in an Ethernet frame, without the padding; empty if there is none.
std::span<const std::byte> packet_in(std::span<const std::byte> frame) noexcept;

}  // namespace diskhb::net
