// SPDX-License-Identifier: BSD-3-Clause
// Asks Pacemaker whether it is idle, without waiting for the answer. Main thread only.
#pragma once

#include <cstdint>
#include <list>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/unit/tool_run.hpp"

namespace diskhb::pacemaker {

class idle_question {
  public:
    explicit idle_question(boost::asio::io_context& loop) : loop_(loop) {}

    // Call it at each turn of the loop. `changes` counts those of the CIB.
    void step(unsigned long changes);
    // Returns false until the answer has come, so call it at each turn while that matters.
    bool ask(const xml_node& cib, std::uint32_t own_id);
    bool is_open() const noexcept { return !runs_.empty(); }

  private:
    boost::asio::io_context& loop_;
    std::list<tool_run> runs_;  // the first asks the DC
    unsigned long changes_ = 0;
    bool is_outdated_ = false;  // the CIB has changed since the question
    moment answered_at_{0};
    moment pause_{0};
    moment idle_until_{0};
};

}  // namespace diskhb::pacemaker
