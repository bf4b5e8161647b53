// SPDX-License-Identifier: BSD-3-Clause
// Sends and receives on raw sockets, with the sender and the interface of each packet (IP_PKTINFO
// in ip(7)). Thread-safe.
#pragma once

#include <sys/socket.h>

#include <functional>

#include "plugin/net/ip_address.hpp"

struct sock_filter;

namespace diskhb::net {

bool set_socket_option(int fd, int level, int name, auto value) noexcept {
    return setsockopt(fd, level, name, &value, sizeof value) == 0;
}
// The socket then takes only what this classic BPF program accepts.
bool attach_filter(int fd, std::span<sock_filter> code) noexcept;

// sendto(2) from this address. If it is unset, the kernel chooses.
bool send_from(int fd, const std::optional<ip_address>& sender, std::span<const std::byte> bytes,
               const sockaddr* to, socklen_t to_bytes, int interface_index) noexcept;

struct received_packet {
    std::span<const std::byte> bytes;
    ip_address from;          // not on a packet socket
    int interface_index = 0;  // there, or if the socket has asked for it
};
// Hands the waiting packets to `take`, but at most so many, since a flood would never end.
void receive_packets(int fd, std::span<std::byte> buffer, unsigned most,
                     const std::function<void(const received_packet&)>& take);

}  // namespace diskhb::net
