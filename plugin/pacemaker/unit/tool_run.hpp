// SPDX-License-Identifier: BSD-3-Clause
// One of Pacemaker's tools, or a resource agent, that runs while the loop goes on. Main thread
// only.
#pragma once

#include "plugin/host/programs.hpp"

namespace diskhb::pacemaker {

// Since the boot, so that it means the same to the next process.
using moment = std::chrono::nanoseconds;
inline moment this_moment() { return std::chrono::steady_clock::now().time_since_epoch(); }

inline constexpr std::chrono::seconds tool_timeout{8};

class tool_run {
  public:
    tool_run(boost::asio::io_context& loop, const std::vector<std::string>& words,
             std::chrono::seconds timeout)
        : end_(this_moment() + timeout), program_(loop, {words}, timeout, [this] { end_ = {}; }) {}

    bool is_over() const { return this_moment() >= end_; }
    daemon::program_result finish() { return program_.finish(); }

  private:
    moment end_;
    daemon::running_program program_;
};

}  // namespace diskhb::pacemaker
