// SPDX-License-Identifier: BSD-3-Clause
// Runs diskhb's resource agents when Pacemaker does not: before a standby, and while that has
// stopped them. Each agent leaves a file that says how to call it. Main thread only.
#pragma once

#include <list>
#include <map>

#include "plugin/pacemaker/tool_run.hpp"

namespace diskhb::pacemaker {

inline constexpr const char* agent_folder = "/run/resource-agents";

// The paths of the agents' state files, beside which there is a file with this suffix.
std::vector<std::string> agent_states_with(const std::string& suffix);

class agent_caller {
  public:
    explicit agent_caller(boost::asio::io_context& loop) : loop_(loop) {}

    // See rules::report_schedule. `written`: the attributes that the CIB has of this node.
    void report(std::chrono::seconds lasting, const std::string& written);
    // For a short time only, since a standby waits for it.
    bool is_reporting() const;
    // Keeps the stopped agents at work during our standby, and ends that if no start follows it.
    void step(bool is_in_standby);

  private:
    // `words`: more variables for its environment.
    void call(std::list<tool_run>& runs, const std::string& state, std::vector<std::string> words,
              const std::vector<std::string>& action);

    boost::asio::io_context& loop_;
    std::list<tool_run> reports_;
    moment reported_at_{0};
    std::list<tool_run> others_;
    moment round_at_{0};
    std::map<std::string, moment> release_at_;  // by state file
};

}  // namespace diskhb::pacemaker
