// SPDX-License-Identifier: BSD-3-Clause
// Sockets of Boost.Asio for an ip_address. Thread-safe.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

inline boost::asio::ip::address to_asio(const ip_address& from) {
    if (from.family == ip_family::v4) {
        boost::asio::ip::address_v4::bytes_type bytes{};
        std::copy_n(from.bytes.begin(), bytes.size(), bytes.begin());
        return boost::asio::ip::address_v4(bytes);
    }
    return boost::asio::ip::address_v6(from.bytes);
}

// Opens a non-blocking socket and binds it. The address need not exist yet (IP_FREEBIND in ip(7)).
// On an error, the socket is closed.
template <class Socket>
boost::system::error_code bind_freely(Socket& socket, const typename Socket::endpoint_type& here) {
    boost::system::error_code error;
    (void)socket.open(here.protocol(), error);
    if (error) {
        return error;
    }
    const int on = 1;
    const bool is_v4 = here.address().is_v4();
    (void)setsockopt(socket.native_handle(), is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
                     is_v4 ? IP_FREEBIND : IPV6_FREEBIND, &on, sizeof on);
    if (here.protocol().type() == SOCK_STREAM) {
        (void)setsockopt(socket.native_handle(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    }
    (void)socket.non_blocking(true, error);
    if (!error) {
        (void)socket.bind(here, error);
    }
    if (error) {
        boost::system::error_code ignored;
        (void)socket.close(ignored);
    }
    return error;
}

}  // namespace diskhb::net
