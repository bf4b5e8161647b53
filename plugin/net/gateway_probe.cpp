// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/gateway_probe.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/ip/udp.hpp>
#include <cerrno>
#include <cstring>
#include <span>

#include "base/clock.hpp"
#include "diskhb/error.hpp"
#include "plugin/net/endpoint.hpp"
#include "plugin/net/icmp_echo.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::net {

namespace {

// An unprivileged icmp(7) socket if net.ipv4.ping_group_range permits it, otherwise a raw socket.
int open_socket(bool v4, bool& is_raw) {
    const int family = v4 ? AF_INET : AF_INET6;
    const int protocol = v4 ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6};
    constexpr int flags = SOCK_CLOEXEC | SOCK_NONBLOCK;
    int fd = socket(family, SOCK_DGRAM | flags, protocol);
    is_raw = fd < 0;
    if (is_raw) {
        fd = socket(family, SOCK_RAW | flags, protocol);
    }
    if (fd < 0) {
        const int error = errno;
        throw setup_error(
            error == EPERM || error == EACCES ? exit_permission : exit_failed,
            fmt::format(
                "cannot probe a route's gateway via ICMP: {}; this requires CAP_NET_RAW, or "
                "a net.ipv4.ping_group_range that includes this process's group",
                std::strerror(error)));
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_MARK, &peer_expired_mark, sizeof peer_expired_mark);
    if (is_raw) {
        (void)pass_only_echoes(fd, v4);
    }
    return fd;
}

}  // namespace

gateway_probe::gateway_probe(boost::asio::io_context& loop, const ip_address& target,
                             bool is_beyond)
    : target_(target),
      is_beyond_(is_beyond),
      is_v4_(target.family == ip_family::v4),
      socket_(loop, open_socket(is_v4_, is_raw_)) {
    wait_for_answer();
}

std::optional<bool> gateway_probe::ask(const std::string& interface) {
    const auto before = asked_ ? std::optional(answered_) : std::nullopt;
    nonce_ = random_incarnation();
    asked_ = true;
    answered_ = false;
    error_.clear();
    if (interface.empty()) {
        error_ = "the interface towards the gateway is not known yet";
    } else if (!send(interface)) {
        error_ = std::strerror(errno);
    }
    return before;
}

// Makes the socket send through `interface`. Must be called only if the interface has changed,
// because binding a bound socket again requires CAP_NET_RAW.
bool gateway_probe::choose(const std::string& interface, unsigned index) {
    const int fd = socket_.native_handle();
    if (!is_beyond_) {
        return setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, interface.c_str(),
                          static_cast<socklen_t>(interface.size() + 1)) == 0;
    }
    const std::uint32_t wanted = htonl(index);
    return setsockopt(fd, is_v4_ ? int{IPPROTO_IP} : int{IPPROTO_IPV6},
                      is_v4_ ? IP_UNICAST_IF : IPV6_UNICAST_IF, &wanted, sizeof wanted) == 0;
}

bool gateway_probe::send(const std::string& interface) {
    const int fd = socket_.native_handle();
    const auto index = if_nametoindex(interface.c_str());
    if (index == 0) {
        return false;
    }
    if (index != chosen_index_) {
        if (!choose(interface, index)) {
            return false;
        }
        chosen_index_ = index;
    }
    const auto bytes = make_echo_request(is_v4_, nonce_);
    boost::asio::ip::udp::endpoint to(to_asio(target_), 0);
    if (!is_v4_ && target_.is_link_local()) {
        to.address(boost::asio::ip::address_v6(target_.bytes, index));
    }
    return sendto(fd, bytes.data(), bytes.size(), 0, to.data(), static_cast<socklen_t>(to.size())) >
           0;
}

void gateway_probe::wait_for_answer() {
    socket_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](const boost::system::error_code& error) {
                           if (!error) {
                               read_answers();
                               wait_for_answer();
                           }
                       });
}

void gateway_probe::read_answers() {
    std::array<std::uint8_t, 2048> buffer;
    while (true) {
        const auto size = recv(socket_.native_handle(), buffer.data(), buffer.size(), 0);
        if (size < 0) {
            return;
        }
        const auto bytes = std::span(buffer).first(static_cast<std::size_t>(size));
        if (is_echo_reply(bytes, is_v4_, is_raw_, nonce_)) {
            answered_ = true;
        }
    }
}

}  // namespace diskhb::net
