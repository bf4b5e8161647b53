// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/frame_socket.hpp"

#include <net/ethernet.h>
#include <netinet/in.h>
#include <netpacket/packet.h>

#include <array>
#include <cstring>

#include "base/bytes.hpp"
#include "plugin/net/raw_io.hpp"

namespace diskhb::net {
namespace {

constexpr std::uint32_t frame_magic = 0x66626864;  // "dhbf"
constexpr std::size_t frame_bytes = 8;

}  // namespace

void broadcast(int fd, int interface_index, std::uint16_t type, std::span<const std::byte> bytes) {
    sockaddr_ll all{AF_PACKET, htons(type), interface_index, 0, 0, ETH_ALEN, {}};
    std::memset(all.sll_addr, 0xff, ETH_ALEN);
    (void)sendto(fd, bytes.data(), bytes.size(), 0, reinterpret_cast<const sockaddr*>(&all),
                 sizeof all);
}

frame_socket::frame_socket()
    : fd_(socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(type))) {}

void frame_socket::send(int interface_index, std::uint32_t call_sign) {
    std::array<std::byte, ETH_ZLEN - ETH_HLEN> bytes{};
    store(bytes, 0, frame_magic);
    store(bytes, 4, call_sign);
    broadcast(fd_.get(), interface_index, type, bytes);
}

std::vector<std::pair<int, std::uint32_t>> frame_socket::heard() {
    std::vector<std::pair<int, std::uint32_t>> found;
    std::array<std::byte, frame_bytes> buffer{};
    receive_packets(fd_.get(), buffer, read_most, [&](const received_packet& got) {
        if (got.bytes.size() == frame_bytes && load<std::uint32_t>(got.bytes, 0) == frame_magic) {
            found.emplace_back(got.interface_index, load<std::uint32_t>(got.bytes, 4));
        }
    });
    return found;
}

}  // namespace diskhb::net
