// SPDX-License-Identifier: BSD-3-Clause
// Keeps the main loop running while the kernel does not answer netlink requests. The rings need no
// such request to carry packets, so systemd's watchdog must not end the daemon then. Main thread
// only.
#pragma once

#include <optional>
#include <string>

#include "plugin/net/netlink.hpp"

namespace spdlog {
class logger;
}

namespace diskhb::ringd {

class stall_watch {
  public:
    // Both arguments must outlive this object.
    stall_watch(net::netlink& kernel, spdlog::logger& log) : kernel_(kernel), log_(log) {}

    // Limits the wait for the kernel. Call it after the setup, which has to wait.
    void start();
    // Logs the begin and the end of a stall; returns true at the end. Call it from a timer.
    bool look();
    // Describes the present stall, if there is one.
    std::optional<std::string> problem() const;

  private:
    net::netlink& kernel_;
    spdlog::logger& log_;
    bool is_logged_ = false;
};

}  // namespace diskhb::ringd
