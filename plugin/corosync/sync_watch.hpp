// SPDX-License-Identifier: BSD-3-Clause
// Tells a client that polls Corosync when it must not ask. In a sync phase, Corosync leaves the
// requests of each older connection unread, except those to votequorum, and spins on them at
// real-time priority (qb_ipcs_dispatch_connection_request). That lasts as long as it waits for the
// quorum device, whose daemon may need the same processor.
//
// votequorum reports the phase a few turns of the token after its start. A request in between is
// still held back.
#pragma once

#include "plugin/corosync/votequorum.hpp"

namespace diskhb::corosync {

class sync_watch : public votequorum {
  public:
    explicit sync_watch(boost::asio::io_context& context);

    // Connects, and forgets what has been reported.
    error_code start();
    // Whether a sync phase has begun since start(), and has not ended; false without a connection.
    // Needs 1 MiB of stack.
    bool is_in_sync();
    // For a thread with a small stack: whether a sync phase may have begun since start().
    bool has_news();

  private:
    bool is_in_sync_ = false;
};

}  // namespace diskhb::corosync
