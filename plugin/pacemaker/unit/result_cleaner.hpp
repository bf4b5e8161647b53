// SPDX-License-Identifier: BSD-3-Clause
// Removes what an outage has left in this node's resource history: failed starts and stops
// (rules/outage_cleanup.hpp), and the degraded results of diskhb's agents. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <deque>

#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class result_cleaner {
  public:
    // Goes on with the outage of an earlier process.
    result_cleaner(boost::asio::io_context& loop, spdlog::logger& log);

    // `is_calm`: no recovery can be near.
    void step(pacemaker_view& view, unsigned nodes_on_ring, bool is_calm);
    bool is_working() const noexcept { return !commands_.empty(); }

  private:
    void sweep(pacemaker_view& view, std::chrono::seconds now);
    void forget_degraded(pacemaker_view& view);
    void remember();

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    outage_cleanup policy_;
    std::deque<std::vector<std::string>> commands_;  // the first one is running
    std::optional<tool_run> running_;
    bool has_found_any_ = false;  // in the last round
    moment forget_at_{0};
    std::string remembered_;
};

}  // namespace diskhb::pacemaker
