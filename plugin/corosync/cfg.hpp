// SPDX-License-Identifier: BSD-3-Clause
// A connection to Corosync's configuration service (corosync/cfg.h), which reports which knet links
// are connected. Corosync notifies its clients only if the connection is lost; the link states must
// be polled. Calls have no timeout. Use only on the io_context's thread, which also runs the
// handlers.
#pragma once

#include <corosync/cfg.h>

#include <cstdint>
#include <functional>

#include "plugin/corosync/connection.hpp"
#include "plugin/corosync/link_states.hpp"

namespace diskhb::corosync {

class cfg : public connection {
  public:
    struct handlers {
        // The connection to Corosync was lost. All further calls fail.
        std::function<void(const error_code&)> on_lost;
    };

    // Any handler may be left unset.
    cfg(boost::asio::io_context& context, handlers to);

    // CS_ERR_TRY_AGAIN: Corosync is not running yet.
    error_code connect() { return open(::corosync_cfg_initialize, nullptr); }
    // Starts calling the handlers.
    error_code track() { return watch(); }

    result<std::uint32_t> local_node_id() { return ask<std::uint32_t>(::corosync_cfg_local_get); }
    // The links to another node in the nodelist. CS_ERR_NOT_EXIST or CS_ERR_INVALID_PARAM: the node
    // is not in the nodelist.
    result<node_links> links_to(std::uint32_t node_id);
};

}  // namespace diskhb::corosync
