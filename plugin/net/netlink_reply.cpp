// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/netlink_reply.hpp"

#include <libmnl/libmnl.h>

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

}  // namespace diskhb::net
