// SPDX-License-Identifier: BSD-3-Clause
// A packet socket sees packets that the NIC has merged, and checksums that a sender on the same
// host has left to a NIC; a TUN sees the same. These functions make of them what a cable would
// carry, or give them back to a kernel as they are. They are pure and thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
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

struct offloaded_packet {
    offload_header offloads;  // as for an Ethernet frame
    std::span<const std::byte> bytes;
};
// Of what was read from a TUN: the header, and an IP packet.
offloaded_packet packet_from_tun(std::span<const std::byte> bytes) noexcept;

// The size of a segment's data, if offloads_for() can restore the offloads from it; else 0.
std::uint16_t segment_bytes_of(const offloaded_packet& packet) noexcept;
// For a packet that stands `link_bytes` behind the header. `segment_bytes` is 0 for a complete one.
// Returns nullopt if the packet cannot consist of such segments.
std::optional<offload_header> offloads_for(std::span<const std::byte> packet,
                                           std::uint16_t segment_bytes,
                                           std::size_t link_bytes) noexcept;

// Writes each complete IP packet to the start of `buffer`, and calls `take` with its size. Yields
// nothing for what it does not understand, such as merged packets of a tunnel.
void undo_offloads(const offload_header& offloads, std::span<const std::byte> packet,
                   std::span<std::byte> buffer, const std::function<void(std::size_t)>& take);

// The IP packet in an Ethernet frame, without the padding; empty if there is none.
std::span<const std::byte> packet_in(std::span<const std::byte> frame) noexcept;

}  // namespace diskhb::net
