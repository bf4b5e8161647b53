// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/kernel_news.hpp"

#include <fmt/core.h>
#include <libmnl/libmnl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <system_error>

#include "diskhb/error.hpp"

namespace diskhb::net {

kernel_news::kernel_news(std::initializer_list<unsigned> groups)
    : socket_(mnl_socket_open2(NETLINK_ROUTE, SOCK_NONBLOCK | SOCK_CLOEXEC), mnl_socket_close) {
    std::uint32_t mask = 0;
    for (const unsigned group : groups) {
        mask |= 1U << (group - 1);
    }
    // An overflow is news too, so the smallest buffer will do, also beside a routing daemon.
    const int least_bytes = 0;
    if (!socket_ ||
        setsockopt(mnl_socket_get_fd(socket_.get()), SOL_SOCKET, SO_RCVBUF, &least_bytes,
                   sizeof least_bytes) != 0 ||
        mnl_socket_bind(socket_.get(), mask, MNL_SOCKET_AUTOPID) != 0) {
        throw setup_error(
            exit_failed,
            fmt::format("cannot watch the interfaces by netlink: {}; allow AF_NETLINK for diskhbd",
                        std::generic_category().message(errno)));
    }
}

bool kernel_news::has_any() const noexcept {
    bool has_news = false;
    char ignored = 0;
    while (recv(mnl_socket_get_fd(socket_.get()), &ignored, 1, 0) >= 0 || errno == ENOBUFS) {
        has_news = true;
    }
    return has_news;
}

}  // namespace diskhb::net
