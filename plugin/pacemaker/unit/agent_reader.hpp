// SPDX-License-Identifier: BSD-3-Clause
// Finds the resources that fail without a carrier, and names them to diskhbd. It follows the CIB,
// and upgrades of the agents. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <filesystem>

#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class agent_reader {
  public:
    agent_reader(boost::asio::io_context& loop, spdlog::logger& log) : loop_(loop), log_(log) {}

    void step(const pacemaker_view::snapshot& latest);
    bool finds_no_watcher() const noexcept { return watchers_ && watchers_->empty(); }

  private:
    struct agent {
        std::filesystem::file_time_type changed_at;
        std::optional<bool> watches{};  // by default; unset if it lacks the parameter
    };

    void end_question();
    bool know(const std::string& name);

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    std::map<std::string, agent> agents_;  // by "PROVIDER/TYPE"
    std::string asked_;
    std::optional<tool_run> question_;
    std::optional<std::set<std::string>> watchers_;  // as in the mark
    unsigned long of_query_ = 0;
    moment due_at_{0};
};

}  // namespace diskhb::pacemaker
