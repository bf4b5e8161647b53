// SPDX-License-Identifier: BSD-3-Clause
// Runs the administrator's program for each event, one at a time in the order of the events, and
// kills it with its process group after a timeout. Never blocks the loop. If too many events are
// waiting, drops the oldest one, because the newest one shows the current state. Runs on the thread
// of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "plugin/host/child_process.hpp"

namespace diskhb::watch {

class event_hook {
  public:
    static constexpr std::size_t waiting_max = 16;

    // on_problem: called with one line for each run that failed or was skipped.
    event_hook(boost::asio::io_context& loop, std::string program,
               std::chrono::milliseconds timeout,
               std::function<void(const std::string&)> on_problem);
    ~event_hook();  // kills a running program
    event_hook(const event_hook&) = delete;
    event_hook& operator=(const event_hook&) = delete;

    void run(std::vector<std::string> environment);
    bool is_idle() const noexcept { return running_ == nullptr; }

  private:
    void start_next();
    void on_end(const daemon::child_process::outcome& how);

    boost::asio::io_context& loop_;
    std::string program_;
    std::chrono::milliseconds timeout_;
    std::function<void(const std::string&)> on_problem_;
    boost::asio::steady_timer timer_;
    std::deque<std::vector<std::string>> waiting_;
    std::shared_ptr<daemon::child_process> running_;
    bool is_overdue_ = false;
};

}  // namespace diskhb::watch
