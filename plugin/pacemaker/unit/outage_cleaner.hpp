// SPDX-License-Identifier: BSD-3-Clause
// Carries out outage_cleanup: has Pacemaker's tools clean up the starts and stops that have failed
// on this node in an outage. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <deque>

#include "plugin/pacemaker/unit/pacemaker_view.hpp"
#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::pacemaker {

class outage_cleaner {
  public:
    // Goes on with the outage of an earlier process.
    outage_cleaner(boost::asio::io_context& loop, spdlog::logger& log);

    void step(pacemaker_view& view, paths::outage_phase phase);
    bool is_working() const noexcept { return !commands_.empty(); }

  private:
    void sweep(pacemaker_view& view, std::chrono::seconds now);
    void remember();

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    outage_cleanup policy_;
    std::deque<std::vector<std::string>> commands_;  // the first one is running
    std::optional<tool_run> running_;
    bool has_found_any_ = false;  // in the last round
    std::string remembered_;
};

}  // namespace diskhb::pacemaker
