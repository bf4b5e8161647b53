// SPDX-License-Identifier: BSD-3-Clause
// A connection to Corosync's votequorum service (votequorum_overview(3)): controls this node's
// quorum device and reads the vote count. Calls have no timeout: each blocks while Corosync hangs.
// Use only on the io_context's thread, which also runs the handlers.
#pragma once

#include <corosync/votequorum.h>

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "plugin/corosync/connection.hpp"

namespace diskhb::corosync {

class votequorum : public connection {
  public:
    struct handlers {
        // Called at the start of the sync phase of each new membership, and once after
        // track() for the current one.
        std::function<void(const membership_id&, std::span<const std::uint32_t> node_ids)>
            on_nodelist;
        // Called when the votes have been counted: at the end of the sync phase, and on every
        // change.
        std::function<void(bool is_quorate)> on_quorum;
        // The connection to Corosync was lost. All further calls fail.
        std::function<void(const error_code&)> on_lost;
    };

    // Any handler may be left unset.
    votequorum(boost::asio::io_context& context, handlers to);

    // CS_ERR_TRY_AGAIN: Corosync is not running, or has not formed its first membership yet.
    error_code connect();
    // Starts calling the handlers.
    error_code track();

    // The vote count according to this node's votequorum. With a node id: the data for that node,
    // or CS_ERR_NOT_EXIST if the node is unknown.
    result<votequorum_info> info(std::uint32_t node_id = VOTEQUORUM_QDEVICE_NODEID);

    // Blocks until a message has gone around Corosync's token ring. CS_ERR_EXIST: the cluster
    // already has a device with a different name; CS_ERR_ACCESS: corosync.conf does not configure a
    // device that Corosync accepts.
    error_code register_device(const std::string& name);
    // CS_ERR_MESSAGE_ERROR: `ring` is not the current membership, and nothing was changed;
    // CS_ERR_NOT_EXIST: the device is not registered.
    error_code poll_device(const std::string& name, bool cast_vote, const membership_id& ring);
    error_code rename_device(const std::string& name, const std::string& new_name);
    error_code unregister_device(const std::string& name);

  private:
    handlers handlers_;
};

}  // namespace diskhb::corosync
