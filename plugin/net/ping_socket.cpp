// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/ping_socket.hpp"

#include <netinet/in.h>

#include <boost/asio/ip/udp.hpp>
#include <cerrno>

#include "base/clock.hpp"
#include "plugin/net/endpoint.hpp"
#include "plugin/net/icmp_echo.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/net/raw_io.hpp"

namespace diskhb::net {

ping_socket::ping_socket(ip_family family)
    : is_v4_(family == ip_family::v4), secret_(random_incarnation() << 32) {
    const auto open = [this](int type) {
        socket_ = owned_fd(socket(is_v4_ ? AF_INET : AF_INET6, type | SOCK_CLOEXEC | SOCK_NONBLOCK,
                                  is_v4_ ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6}));
        return static_cast<bool>(socket_);
    };
    is_raw_ = open(SOCK_RAW);
    if (!is_raw_ && !open(SOCK_DGRAM)) {
        error_ = errno;
        return;
    }
    set_socket_option(socket_.get(), SOL_SOCKET, SO_MARK, peer_expired_mark);
    set_socket_option(socket_.get(), is_v4_ ? int{IPPROTO_IP} : int{IPPROTO_IPV6},
                      is_v4_ ? IP_PKTINFO : IPV6_RECVPKTINFO, 1);
    if (is_raw_) {
        (void)pass_only_echoes(socket_.get(), is_v4_, echoes::replies);
    }
}

void ping_socket::send(const ping& request, const std::optional<ip_address>& sender,
                       std::uint16_t identifier) const {
    const boost::asio::ip::udp::endpoint to(to_asio(request.other), 0);
    (void)send_from(socket_.get(), sender,
                    make_echo_request(is_v4_, secret_ | request.token, echo_mark{identifier}),
                    to.data(), static_cast<socklen_t>(to.size()), request.interface_index);
}

void ping_socket::send_to_relay(const ping& request, const ip_address& sender,
                                unsigned link) const {
    const auto set = [this](int name, auto value) {
        return set_socket_option(socket_.get(), SOL_SOCKET, name, value);
    };
    // Unless the socket is bound, IPv6 takes another way if this one is missing.
    if (set(SO_MARK, diverted_mark(link)) && set(SO_BINDTOIFINDEX, request.interface_index)) {
        const boost::asio::ip::udp::endpoint to(to_asio(request.other), 0);
        (void)send_from(socket_.get(), sender,
                        make_echo_request(is_v4_, secret_ | request.token, echo_mark::of_relay),
                        to.data(), static_cast<socklen_t>(to.size()), request.interface_index);
    }
    set(SO_BINDTOIFINDEX, 0);  // the reply comes in on the lost interface
    set(SO_MARK, peer_expired_mark);
}

std::vector<ping_socket::ping> ping_socket::replies() const {
    constexpr unsigned reads_most = 1024;  // in a flood
    std::vector<ping> found;
    std::array<std::uint8_t, 128> buffer{};
    const auto take = [&](const received_packet& got) {
        const auto nonce =
            nonce_of_reply(std::span(buffer).first(got.bytes.size()), is_v4_, is_raw_);
        if (nonce && (*nonce ^ secret_) <= UINT32_MAX) {
            found.push_back({got.interface_index, got.from, static_cast<std::uint32_t>(*nonce)});
        }
    };
    receive_packets(socket_.get(), std::as_writable_bytes(std::span(buffer)), reads_most, take);
    return found;
}

}  // namespace diskhb::net
