// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/raw_io.hpp"

#include <linux/filter.h>
#include <netinet/in.h>
#include <netpacket/packet.h>

#include <array>
#include <cstring>

namespace diskhb::net {
namespace {

template <class Struct>
Struct copy_of(const void* bytes) {
    Struct found{};
    std::memcpy(&found, bytes, sizeof found);
    return found;
}

}  // namespace

bool attach_filter(int fd, std::span<sock_filter> code) noexcept {
    const sock_fprog program{static_cast<std::uint16_t>(code.size()), code.data()};
    return set_socket_option(fd, SOL_SOCKET, SO_ATTACH_FILTER, program);
}

bool send_from(int fd, const std::optional<ip_address>& sender, std::span<const std::byte> bytes,
               const sockaddr* to, socklen_t to_bytes, int interface_index) noexcept {
    iovec piece{const_cast<std::byte*>(bytes.data()), bytes.size()};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
    msghdr message{};
    message.msg_name = const_cast<sockaddr*>(to);
    message.msg_namelen = to_bytes;
    message.msg_iov = &piece;
    message.msg_iovlen = 1;
    const auto attach = [&](int level, int type, const auto& info) {
        message.msg_control = control.data();
        message.msg_controllen = CMSG_SPACE(sizeof info);
        cmsghdr head{};
        head.cmsg_len = CMSG_LEN(sizeof info);
        head.cmsg_level = level;
        head.cmsg_type = type;
        std::memcpy(control.data(), &head, sizeof head);
        std::memcpy(control.data() + CMSG_LEN(0), &info, sizeof info);
    };
    const ip_address from = sender.value_or(ip_address());
    if (to->sa_family == AF_INET) {
        in_pktinfo info{};
        info.ipi_ifindex = interface_index;
        std::memcpy(&info.ipi_spec_dst, from.bytes.data(), sizeof info.ipi_spec_dst);
        attach(IPPROTO_IP, IP_PKTINFO, info);
    } else {
        in6_pktinfo info{};
        info.ipi6_ifindex = static_cast<unsigned>(interface_index);
        std::memcpy(&info.ipi6_addr, from.bytes.data(), sizeof info.ipi6_addr);
        attach(IPPROTO_IPV6, IPV6_PKTINFO, info);
    }
    return sendmsg(fd, &message, 0) > 0;
}

void receive_packets(int fd, std::span<std::byte> buffer, unsigned most,
                     const std::function<void(const received_packet&)>& take) {
    for (unsigned count = 0; count < most; ++count) {
        iovec piece{buffer.data(), buffer.size()};
        sockaddr_storage from{};
        alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
        msghdr message{&from, sizeof from, &piece, 1, control.data(), control.size(), 0};
        const auto size = recvmsg(fd, &message, 0);
        if (size < 0) {
            return;
        }
        received_packet found{
            buffer.first(static_cast<std::size_t>(size)),
            from_socket_address(reinterpret_cast<const sockaddr*>(&from)).value_or(ip_address())};
        const char* const info = control.data() + CMSG_LEN(0);
        if (from.ss_family == AF_PACKET) {
            found.interface_index = copy_of<sockaddr_ll>(&from).sll_ifindex;
        } else if (from.ss_family == AF_INET) {
            found.interface_index = copy_of<in_pktinfo>(info).ipi_ifindex;
        } else {
            found.interface_index = static_cast<int>(copy_of<in6_pktinfo>(info).ipi6_ifindex);
        }
        take(found);
    }
}

}  // namespace diskhb::net
