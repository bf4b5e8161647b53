// SPDX-License-Identifier: BSD-3-Clause
// diskhb-copyd: a copy_job for each ring with copy = "builtin", and a main loop for signals, the
// control socket, the log and systemd. It uses no network interface, and diskhbd works without it.
// Threads: the main loop, and two per job.
#pragma once

#include <spdlog/fwd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "control/control_request.hpp"
#include "copy/copy_job.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/daemon/control_server.hpp"

namespace diskhb::copyd {

// Throws setup_error(exit_config) if no ring has copy = "builtin".
void refuse_nothing_to_copy(const ringd::daemon_config& config);

class copy_daemon {
  public:
    // Creates the control socket. Throws setup_error, for example if there is nothing to copy.
    copy_daemon(const ringd::daemon_config& config, spdlog::logger& log);

    // Runs until SIGTERM or SIGINT, then copies the remaining writes and returns within two seconds
    // even if a device hangs. SIGHUP reads the log level from `config_path`.
    void run(const std::string& config_path);

  private:
    struct copied_ring {
        const ringd::ring_config* config = nullptr;
        std::unique_ptr<copy::copy_job> job;
        std::string last_logged;  // the last text that was logged
        std::string last_error;   // the error contained in last_logged
    };
    class waiting_request;

    void log_changes();
    void handle_request(const std::string& line,
                        const daemon::control_server::answer_function& answer);
    void handle_copy(const control::control_request& request,
                     const daemon::control_server::answer_function& answer);
    std::string status_reply() const;
    std::string status_text() const;
    void stop();

    const ringd::daemon_config& config_;
    spdlog::logger& log_;
    const std::chrono::steady_clock::time_point started_;
    boost::asio::io_context loop_;
    boost::asio::signal_set signals_;
    std::unique_ptr<daemon::control_server> control_;
    std::vector<copied_ring> rings_;
    std::string status_text_;
};

}  // namespace diskhb::copyd
