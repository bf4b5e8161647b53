// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/netlink_reply.hpp"

#include <libmnl/libmnl.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>

namespace diskhb::net {

std::optional<int> take_reply_part(std::span<const char> part, std::uint32_t sequence,
                                   const std::function<void(const nlmsghdr&)>& handler) {
    int left_bytes = static_cast<int>(part.size());
    for (const auto* each = reinterpret_cast<const nlmsghdr*>(part.data());
         mnl_nlmsg_ok(each, left_bytes); each = mnl_nlmsg_next(each, &left_bytes)) {
        if (each->nlmsg_seq != sequence) {
            continue;
        }
        if ((each->nlmsg_flags & NLM_F_DUMP_INTR) != 0) {
            return EINTR;
        }
        if (each->nlmsg_type == NLMSG_DONE || each->nlmsg_type == NLMSG_ERROR) {
            int error = 0;
            if (mnl_nlmsg_get_payload_len(each) < sizeof error) {
                return EBADMSG;
            }
            std::memcpy(&error, mnl_nlmsg_get_payload(each), sizeof error);
            return std::abs(error);
        }
        if (each->nlmsg_type >= NLMSG_MIN_TYPE) {
            handler(*each);
        }
    }
    return std::nullopt;
}

int read_queued_reply(mnl_socket& socket, const std::function<void(const nlmsghdr&)>& handler) {
    alignas(nlmsghdr) std::array<char, 32768> buffer{};
    std::optional<int> end;
    while (!end) {
        const auto size = mnl_socket_recvfrom(&socket, buffer.data(), buffer.size());
        end = size < 0
                  ? errno
                  : take_reply_part({buffer.data(), static_cast<std::size_t>(size)}, 0, handler);
    }
    return *end;
}

}  // namespace diskhb::net
