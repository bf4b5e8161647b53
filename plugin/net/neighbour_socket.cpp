// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/neighbour_socket.hpp"

#include <linux/filter.h>
#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <sys/socket.h>

#include <cstring>

#include "plugin/net/frame_socket.hpp"
#include "plugin/net/raw_io.hpp"

namespace diskhb::net {
namespace {

constexpr unsigned answers_most = 256;

}  // namespace

neighbour_socket::neighbour_socket()
    : arp_(socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(ETH_P_ARP))),
      discovery_(socket(AF_INET6, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMPV6)) {
    // The broadcasts of a large network must not crowd out an answer.
    std::array<sock_filter, 4> only_replies{{BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 6),
                                             BPF_JUMP(BPF_JMP | BPF_JEQ, ARPOP_REPLY, 0, 1),
                                             BPF_STMT(BPF_RET, 64), BPF_STMT(BPF_RET, 0)}};
    attach_filter(arp_.get(), only_replies);
    icmp6_filter filter{};
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
    set_socket_option(discovery_.get(), IPPROTO_ICMPV6, ICMP6_FILTER, filter);
    set_socket_option(discovery_.get(), IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 255);
    set_socket_option(discovery_.get(), IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 0);
    set_socket_option(discovery_.get(), IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
}

void neighbour_socket::ask(int interface_index, const station& asker, const ip_address& whom) {
    if (whom.family == ip_family::v4) {
        broadcast(arp_.get(), interface_index, ETH_P_ARP, neighbour_question(asker, whom));
    } else {
        sockaddr_in6 group{AF_INET6, 0, 0, {}, static_cast<std::uint32_t>(interface_index)};
        std::memcpy(&group.sin6_addr, solicited_group(whom).bytes.data(), sizeof(in6_addr));
        (void)send_from(discovery_.get(), asker.address, neighbour_question(asker, whom),
                        reinterpret_cast<const sockaddr*>(&group), sizeof group, interface_index);
    }
}

std::vector<std::pair<int, station>> neighbour_socket::answers() {
    std::vector<std::pair<int, station>> found;
    std::array<std::byte, 128> buffer{};
    for (const ip_family family : {ip_family::v4, ip_family::v6}) {
        const int fd = family == ip_family::v4 ? arp_.get() : discovery_.get();
        receive_packets(fd, buffer, answers_most, [&](const received_packet& got) {
            if (const auto who = parse_neighbour_answer(family, got.bytes)) {
                found.emplace_back(got.interface_index, *who);
            }
        });
    }
    return found;
}

}  // namespace diskhb::net
