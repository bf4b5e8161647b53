// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/host_listener.hpp"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>

#include <array>
#include <boost/asio/ip/udp.hpp>
#include <utility>

#include "plugin/net/endpoint.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/net/udp_packet.hpp"

namespace diskhb::net {

namespace {

// An error may come from a firewall that rejects everything, and neighbour discovery from a switch.
int open_for_echoes(bool is_v4, int type) {
    if (is_v4) {
        constexpr int icmp_filter = 1;  // <linux/icmp.h> clashes with the headers of glibc
        const std::uint32_t blocked = ~(1U << ICMP_ECHO | 1U << ICMP_ECHOREPLY);
        const int fd = socket(AF_INET, type, IPPROTO_ICMP);
        (void)setsockopt(fd, SOL_RAW, icmp_filter, &blocked, sizeof blocked);
        return fd;
    }
    icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REQUEST, &filter);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
    const int fd = socket(AF_INET6, type, IPPROTO_ICMPV6);
    (void)setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter);
    return fd;
}

}  // namespace

bool host_listener::has_heard(const way& wanted) {
    if (std::exchange(way_, wanted) == wanted && socket_.get() >= 0) {
        return drain();
    }
    open();
    (void)drain();  // what came before the socket was bound
    return false;
}

void host_listener::open() {
    const boost::asio::ip::udp::endpoint here(to_asio(way_.own), 0);
    const boost::asio::ip::udp::endpoint there(to_asio(way_.other), 0);
    constexpr int type = SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC;
    const int transport = kind_ == protocol::tcp ? IPPROTO_TCP : IPPROTO_UDP;
    socket_ = owned_fd(kind_ == protocol::echo ? open_for_echoes(here.address().is_v4(), type)
                                               : socket(here.protocol().family(), type, transport));
    const auto set = [this](int name, auto value) {
        return setsockopt(socket_.get(), SOL_SOCKET, name, &value, sizeof value) == 0;
    };
    const auto size = static_cast<socklen_t>(here.size());
    // One packet tells all, so the least buffer will do.
    if (way_.interface_index == 0 || !set(SO_RCVBUF, 0) || !set(SO_MARK, peer_expired_mark) ||
        !set(SO_BINDTOIFINDEX, way_.interface_index) ||
        bind(socket_.get(), here.data(), size) != 0 ||
        connect(socket_.get(), there.data(), size) != 0) {
        close();
    }
}

bool host_listener::drain() const {
    constexpr unsigned reads_most = 1024;  // in a flood
    unsigned count = 0;
    while (count < reads_most && recv(socket_.get(), nullptr, 0, 0) >= 0) {
        ++count;
    }
    return count != 0;
}

void host_listener::ping() const {
    const bool is_v4 = way_.own.family == ip_family::v4;
    std::array<std::byte, 8> request{
        static_cast<std::byte>(is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST)};
    put_word(request, 2, internet_checksum(request));  // for IPv6, the kernel replaces it
    (void)send(socket_.get(), request.data(), request.size(), 0);
}

}  // namespace diskhb::net
