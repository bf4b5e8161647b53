// SPDX-License-Identifier: BSD-3-Clause
// A connection to Corosync's quorum service (quorum_overview(3)), which reports to the entire
// cluster stack whether this node is quorate, and in which membership. Calls have no timeout. Use
// only on the io_context's thread, which also runs the handlers.
#pragma once

#include <corosync/quorum.h>

#include <cstdint>
#include <functional>
#include <span>

#include "plugin/corosync/connection.hpp"

namespace diskhb::corosync {

enum class quorum_state : std::uint8_t { inquorate, quorate };

class quorum : public connection {
  public:
    struct handlers {
        // Called once after track() with the current state, then on every change.
        std::function<void(bool is_quorate, const membership_id&,
                           std::span<const std::uint32_t> node_ids)>
            on_quorum;
        // The connection to Corosync was lost. All further calls fail.
        std::function<void(const error_code&)> on_lost;
    };

    // All handlers must be set.
    quorum(boost::asio::io_context& context, handlers to);

    // CS_ERR_TRY_AGAIN: Corosync is not running, or has not formed its first membership yet.
    error_code connect();
    // Starts calling the handlers.
    error_code track();

    // The state of the last notification: unlike votequorum's, it holds through a sync phase.
    result<quorum_state> state();

  private:
    handlers handlers_;
};

}  // namespace diskhb::corosync
