// SPDX-License-Identifier: BSD-3-Clause
// Carries out outage_cleanup: asks crm_simulate what a cleanup would do, and has Pacemaker's tools
// make it. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <deque>

#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class outage_cleaner {
  public:
    // Goes on with what an earlier process owes.
    outage_cleaner(boost::asio::io_context& loop, spdlog::logger& log);

    // Call it at each turn of the loop, also while Pacemaker does not answer.
    void note(paths::outage_phase phase);
    // Returns the resource that has just been cleaned up.
    std::optional<std::string> step(pacemaker_view& view);
    bool is_working() const noexcept { return stage_ != stage::rests; }

  private:
    enum class stage { rests, simulates, cleans };

    void look(const pacemaker_view& view);
    void simulate(const pacemaker_view& view);
    void judge(const pacemaker_view& view);
    bool finish_command();
    void give_up(const std::string& problem);
    void run(const daemon::program_call& call);
    void remember(const pacemaker_view& view);

    boost::asio::io_context& loop_;
    spdlog::logger& log_;
    outage_cleanup policy_;
    unsigned long query_ = 0;  // of the next three
    std::vector<failure> failures_;
    bool can_fence_ = true;
    std::size_t revision_ = 0;
    stage stage_ = stage::rests;
    cleanup_order order_;
    std::deque<std::vector<std::string>> commands_;  // the first one is running
    std::deque<daemon::running_program> programs_;
    std::size_t programs_ended_ = 0;
    moment programs_end_at_{0};
    std::string problem_;  // the last that was logged
    cleanup_memory remembered_;
    std::optional<std::set<std::string>> marked_;
};

}  // namespace diskhb::pacemaker
