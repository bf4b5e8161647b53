// SPDX-License-Identifier: BSD-3-Clause
// Runs the commands from [quorum.heuristics.commands] in parallel, as child processes. When one of
// them fails, or the timeout expires, kills all commands that are still running, along with the
// processes they started. Never blocks the event loop. Runs on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "plugin/host/child_process.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"

namespace diskhb::quorumd {

class heuristics {
  public:
    // Called after each run. why: the first command that failed, and how; empty if all passed.
    using listener = std::function<void(bool passed, const std::string& why)>;

    heuristics(boost::asio::io_context& loop, const heuristics_config& config, listener on_result);
    ~heuristics();  // kills the running commands
    heuristics(const heuristics&) = delete;
    heuristics& operator=(const heuristics&) = delete;

    // Starts the first run. In mode `on`, further runs follow periodically. Does nothing in mode
    // `off`.
    void start();
    // Aborts any run in progress and immediately starts a new one, with the timeout for Corosync's
    // sync phase (sync_timeout). Does nothing in mode `off`.
    void ring_has_changed();

  private:
    struct child {
        const heuristic* command = nullptr;
        std::shared_ptr<daemon::child_process> process;
    };
    void run(milliseconds timeout);
    void on_exit(const heuristic& command, const daemon::child_process::outcome& how);
    void finish(bool passed, const std::string& why);
    void abandon();

    boost::asio::io_context& loop_;
    const heuristics_config& config_;
    listener on_result_;
    boost::asio::steady_timer timeout_;
    boost::asio::steady_timer interval_;
    std::vector<child> children_;  // commands still running
};

}  // namespace diskhb::quorumd
