// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/host_listener.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <boost/asio/ip/udp.hpp>
#include <utility>

#include "plugin/net/endpoint.hpp"
#include "plugin/net/icmp_echo.hpp"
#include "plugin/net/netlink.hpp"

namespace diskhb::net {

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
    const bool is_v4 = here.address().is_v4();
    const bool is_echo = kind_ == protocol::echo;
    const int icmp = is_v4 ? int{IPPROTO_ICMP} : int{IPPROTO_ICMPV6};
    socket_ = owned_fd(socket(here.protocol().family(), type, is_echo ? icmp : transport));
    const auto set = [this](int name, auto value) {
        return setsockopt(socket_.get(), SOL_SOCKET, name, &value, sizeof value) == 0;
    };
    const auto size = static_cast<socklen_t>(here.size());
    // An error may come from a firewall that rejects all, and neighbour discovery from a switch.
    const bool is_filtered = !is_echo || pass_only_echoes(socket_.get(), is_v4);
    // One packet tells all, so the least buffer will do.
    if (way_.interface_index == 0 || !is_filtered || !set(SO_RCVBUF, 0) ||
        !set(SO_MARK, peer_expired_mark) || !set(SO_BINDTOIFINDEX, way_.interface_index) ||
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
    const auto request = make_echo_request(way_.own.family == ip_family::v4, 0);
    (void)send(socket_.get(), request.data(), request.size(), 0);
}

}  // namespace diskhb::net
