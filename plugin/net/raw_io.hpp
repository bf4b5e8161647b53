// SPDX-License-Identifier: BSD-3-Clause
// Sends and receives on raw sockets, with the sender and the interface of each packet (IP_PKTINFO
// in ip(7)). Thread-safe.
#pragma once

#include <sys/socket.h>

#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

// sendto(2) from this address. If it is unset, the kernel chooses.
bool send_from(int fd, const std::optional<ip_address>& sender, std::span<const std::byte> bytes,
               const sockaddr* to, socklen_t to_bytes, int interface_index) noexcept;

struct received_packet {
    std::span<const std::byte> bytes;
    ip_address from;          // not on a packet socket
    int interface_index = 0;  // there, or if the socket has asked for it
};
// Unset if none is waiting.
std::optional<received_packet> receive_packet(int fd, std::span<std::byte> buffer);

}  // namespace diskhb::net
