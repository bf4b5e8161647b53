// SPDX-License-Identifier: BSD-3-Clause
// Reads the fencer's history at the start, and whenever the fencer says that it has changed. Main
// thread only.
#pragma once

#include <spdlog/fwd.h>

#include "plugin/control/pacemaker_status.hpp"
#include "plugin/pacemaker/unit/fencer_connection.hpp"
#include "plugin/pacemaker/unit/tool_run.hpp"

namespace diskhb::pacemaker {

class fencing_reader {
  public:
    fencing_reader(boost::asio::io_context& loop, spdlog::logger& log) : loop_(loop), log_(log) {}

    // Returns the history when it has arrived.
    std::optional<std::vector<control::fencing_event>> step();
    bool is_reading() const noexcept { return run_.has_value(); }

  private:
    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    fencer_connection connection_;
    std::optional<tool_run> run_;
    std::optional<unsigned long> changes_read_;  // unset if one may have been missed
    moment read_at_{0};
    moment pause_{0};
};

}  // namespace diskhb::pacemaker
