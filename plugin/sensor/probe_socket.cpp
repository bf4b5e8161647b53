// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/probe_socket.hpp"

#include <linux/pkt_sched.h>
#include <netinet/ip.h>

#include <algorithm>
#include <cstring>

#include "plugin/net/endpoint.hpp"

namespace diskhb::ringd {

namespace {

using boost::asio::ip::udp;

constexpr int jumbo_bytes = 9000;
// A flood of datagrams must not keep the loop from its timers.
constexpr unsigned reads_in_a_row = 4096;

void set_option(int fd, int level, int name, int value) {
    (void)setsockopt(fd, level, name, &value, sizeof value);
}

// By the kernel's time stamp, which is of the wall clock.
std::chrono::nanoseconds waited_in_socket(msghdr& message) {
    const cmsghdr* const part = CMSG_FIRSTHDR(&message);
    if (part == nullptr || part->cmsg_level != SOL_SOCKET || part->cmsg_type != SCM_TIMESTAMPNS) {
        return {};
    }
    timespec stamp{};
    std::memcpy(&stamp, CMSG_DATA(part), sizeof stamp);
    const std::chrono::nanoseconds waited = std::chrono::system_clock::now().time_since_epoch() -
                                            std::chrono::seconds(stamp.tv_sec) -
                                            std::chrono::nanoseconds(stamp.tv_nsec);
    return std::clamp<std::chrono::nanoseconds>(waited, {}, std::chrono::hours(1));
}

}  // namespace

boost::system::error_code probe_socket::open() {
    if (socket_) {
        return {};
    }
    udp::socket made(loop_);
    if (const auto error = net::bind_freely(made, {net::to_asio(own_), port_})) {
        return error;
    }
    socket_ = owned_fd(made.release());  // or each arrival would wake the loop
    // Probes to dead nodes wait for ARP, and must not fill the buffer for the others. Those to a
    // node that stalls must not be lost.
    const int fd = socket_.get();
    set_option(fd, SOL_SOCKET, SO_SNDBUFFORCE, 4 << 20);
    set_option(fd, SOL_SOCKET, SO_RCVBUFFORCE, 4 << 20);
    set_option(fd, SOL_SOCKET, SO_TIMESTAMPNS, 1);
    // As knet does, so that the probes fare as its packets do.
    if (own_.family == net::ip_family::v4) {
        set_option(fd, IPPROTO_IP, IP_TOS, IPTOS_LOWDELAY);
        set_option(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    } else {
        set_option(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
    }
    set_option(fd, SOL_SOCKET, SO_PRIORITY, TC_PRIO_INTERACTIVE);
    return {};
}

udp::endpoint probe_socket::other_end(const peer_probe& probe) const {
    return {net::to_asio(probe.source == own_ ? probe.target : probe.source), port_};
}

sensor::probe_rounds::dispatch probe_socket::send(const sensor::probe_datagram& datagram,
                                                  std::size_t least_bytes) {
    using enum sensor::probe_rounds::dispatch;
    const auto bytes = sensor::encode(datagram, least_bytes);
    const udp::endpoint to = other_end(datagram.probe);
    if (sendto(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT, to.data(),
               static_cast<socklen_t>(to.size())) >= 0) {
        return sent;
    }
    return errno == ENETUNREACH ? unroutable : errno == EMSGSIZE ? too_large : sent;
}

std::uint32_t probe_socket::datagram_bytes_most(const net::ip_address& to) {
    udp::socket asking(loop_);
    auto error = net::bind_freely(asking, {net::to_asio(own_), 0});
    if (!error) {
        (void)asking.connect({net::to_asio(to), port_}, error);
    }
    const bool is_v4 = to.family == net::ip_family::v4;
    int mtu = 0;
    socklen_t size = sizeof mtu;
    if (error || getsockopt(asking.native_handle(), is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
                            is_v4 ? IP_MTU : IPV6_MTU, &mtu, &size) != 0) {
        return 0;
    }
    return static_cast<std::uint32_t>(std::clamp(mtu, 576, jumbo_bytes) - (is_v4 ? 28 : 48));
}

void probe_socket::read(const listener& on_probe) {
    for (unsigned count = 0; count < reads_in_a_row && receive(on_probe); ++count) {
    }
}

bool probe_socket::receive(const listener& on_probe) {
    std::array<std::byte, sensor::probe_datagram::probe_bytes> buffer{};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(timespec))> control{};
    udp::endpoint sender;
    iovec piece{buffer.data(), buffer.size()};
    msghdr message{};
    message.msg_name = sender.data();
    message.msg_namelen = static_cast<socklen_t>(sender.capacity());
    message.msg_iov = &piece;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    const ssize_t size = recvmsg(socket_.get(), &message, MSG_DONTWAIT);
    if (size < 0) {
        return false;
    }
    const auto datagram =
        sensor::parse_probe_datagram(std::span(buffer).first(static_cast<std::size_t>(size)));
    if (!datagram) {
        return true;
    }
    const peer_probe& probe = datagram->probe;
    if ((probe.is_reply ? probe.source : probe.target) == own_ &&
        (probe.tests_firewalls() || sender == other_end(probe))) {
        on_probe(*datagram, waited_in_socket(message));
    }
    return true;
}

}  // namespace diskhb::ringd
