// SPDX-License-Identifier: BSD-3-Clause
// Hands episodes to diskhbd, without waiting for it. Main thread only.
#pragma once

#include "plugin/control/episode.hpp"
#include "plugin/pacemaker/unit/tool_run.hpp"

namespace diskhb::pacemaker {

class episode_sender {
  public:
    explicit episode_sender(boost::asio::io_context& loop) : loop_(loop) {}

    // Sends what has changed, and repeats what is in force: diskhbd ends that when we fall silent.
    void step(const std::vector<control::episode>& episodes, const std::string& socket);
    // For a diskhbd that may have restarted.
    void send_all_again();
    bool is_sending() const noexcept { return is_sending_; }

  private:
    boost::asio::io_context& loop_;
    std::vector<control::episode> sent_;
    moment repeat_at_{0};
    moment retry_at_{0};
    moment retry_pause_{0};
    bool is_sending_ = false;
};

}  // namespace diskhb::pacemaker
