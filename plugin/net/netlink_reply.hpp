// SPDX-License-Identifier: BSD-3-Clause
// Takes the reply to a netlink request apart. libmnl's mnl_cb_run() ignores the error with which a
// dump can end, so that a part looks like the whole. Thread-safe.
#pragma once

#include <cerrno>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

struct mnl_socket;
struct nlmsghdr;

namespace diskhb::net {

// An interface that has gone since the dump of the links has no entries.
constexpr int unless_gone(int error) { return error == ENODEV || error == ENOENT ? 0 : error; }

// `part` is one datagram. Returns 0 or an errno value if the reply ends in it: EINTR if the objects
// of a dump have changed meanwhile. Skips the replies to earlier requests.
std::optional<int> take_reply_part(std::span<const char> part, std::uint32_t sequence,
                                   const std::function<void(const nlmsghdr&)>& handler);

// Reads a whole reply from a socket that never blocks, to a request without a sequence number.
// Returns 0 or an errno value.
int read_queued_reply(mnl_socket& socket, const std::function<void(const nlmsghdr&)>& handler);

}  // namespace diskhb::net
