// SPDX-License-Identifier: BSD-3-Clause
// Membership in a closed process group (cpg_overview(3)): every member receives all messages in the
// same order. Treat messages as untrusted input. Calls have no timeout. Use only on the
// io_context's thread, which also runs the handlers.
#pragma once

#include <corosync/cpg.h>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "plugin/corosync/connection.hpp"

namespace diskhb::corosync {

// A process in the group. Multiple processes on one node may be members.
struct group_member {
    std::uint32_t node_id = 0;
    std::uint32_t pid = 0;
    auto operator<=>(const group_member&) const = default;
};

class cpg : public connection {
  public:
    struct handlers {
        // Also called for our own messages, in the same order as on all other members.
        std::function<void(const group_member& from, std::span<const std::byte> message)>
            on_message;
        // Called with all current members, including this process.
        std::function<void(std::span<const group_member> members)> on_members;
        // The connection to Corosync was lost. All further calls fail.
        std::function<void(const error_code&)> on_lost;
    };

    // All handlers must be set.
    cpg(boost::asio::io_context& context, handlers to);

    // CS_ERR_TRY_AGAIN: Corosync is not running, or has not formed its first membership yet.
    error_code connect();
    // Joins the group and starts calling the handlers. CS_ERR_TRY_AGAIN: the
    // membership is changing.
    error_code join(const std::string& group);
    // The two halves of join(). Until watch(), one other thread at a time may use the object.
    error_code ask_to_join(const std::string& group);
    using connection::watch;

    // CS_ERR_TRY_AGAIN: the message was not sent, because Corosync's queue is full.
    error_code send(std::span<const std::byte> message);

  private:
    handlers handlers_;
};

}  // namespace diskhb::corosync
