// SPDX-License-Identifier: BSD-3-Clause
// Follows the device's settings in the running Corosync. A request to cmap can block for a whole
// sync phase, which waits for our poll, so this class must not run on the thread that polls. Use
// only on the io_context's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>

#include "plugin/corosync/cmap.hpp"
#include "plugin/corosync/votequorum.hpp"
#include "plugin/quorum/vote/vote_thread.hpp"

namespace diskhb::quorumd {

inline constexpr const char* device_prefix = "quorum.device.";

// The settings in force. `votes`: the device's votes, which only votequorum knows.
result<device_options> read_device_options(corosync::cmap& map, std::uint32_t votes);

class settings_watch {
  public:
    using listener = std::function<void(const device_options& in_force)>;

    // Calls the listener soon, and after each change of the settings or of the nodelist. Tries
    // again after errors.
    settings_watch(boost::asio::io_context& context, listener on_settings);

  private:
    void read_after(milliseconds pause);
    result<device_options> read();

    listener on_settings_;
    boost::asio::steady_timer timer_;
    corosync::cmap cmap_;
    corosync::votequorum votequorum_;
    bool is_tracking_ = false;
};

}  // namespace diskhb::quorumd
