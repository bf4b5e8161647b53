// SPDX-License-Identifier: BSD-3-Clause
// Keeps the list of episodes, and answers the verb `episodes` (diskhbd(8), "CONTROL SOCKET").
// Thread-safe.
#pragma once

#include <mutex>

#include "plugin/daemon/control_server.hpp"
#include "plugin/paths/episode/episode_list.hpp"

namespace diskhb::paths {

clock_reading read_clocks();

class episode_service {
  public:
    // Half of the control socket's connections.
    static constexpr std::size_t waiters_most = 16;

    // Replies are made on the loop's thread, so a step never waits for one.
    explicit episode_service(boost::asio::io_context& loop);

    void step(std::span<const sighting> all, const clock_reading& now);
    // Takes the episodes from a request with the verb `services`.
    void take_request(const std::string& line);
    // Call on the loop's thread. The reply waits while `after` is the generation.
    void answer(const std::string& after, const daemon::control_server::answer_function& answer);

  private:
    void wake_on_change();
    void answer_waiters();
    control::episodes_reply reply();

    boost::asio::io_context& loop_;
    std::vector<daemon::control_server::answer_function> waiters_;  // only on the loop's thread

    std::mutex mutex_;  // guards the rest
    episode_list list_;
    std::string awaited_;  // the generation that the waiters have; empty without any
};

}  // namespace diskhb::paths
