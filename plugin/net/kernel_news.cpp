// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/kernel_news.hpp"

#include <fmt/core.h>
#include <linux/netlink.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstdint>
#include <system_error>

#include "diskhb/error.hpp"

namespace diskhb::net {

kernel_news::kernel_news(std::initializer_list<unsigned> groups)
    : socket_(socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE)) {
    std::uint32_t mask = 0;
    for (const unsigned group : groups) {
        mask |= 1U << (group - 1);
    }
    // An overflow is news too, so the smallest buffer will do, also beside a routing daemon.
    const int least_bytes = 0;
    const sockaddr_nl address{AF_NETLINK, 0, 0, mask};
    if (!socket_ ||
        setsockopt(socket_.get(), SOL_SOCKET, SO_RCVBUF, &least_bytes, sizeof least_bytes) != 0 ||
        bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
        throw setup_error(
            exit_failed,
            fmt::format("cannot watch the interfaces by netlink: {}; allow AF_NETLINK for diskhbd",
                        std::generic_category().message(errno)));
    }
}

bool kernel_news::has_any() const noexcept {
    bool has_news = false;
    char ignored = 0;
    while (recv(socket_.get(), &ignored, 1, 0) >= 0 || errno == ENOBUFS) {
        has_news = true;
    }
    return has_news;
}

}  // namespace diskhb::net
