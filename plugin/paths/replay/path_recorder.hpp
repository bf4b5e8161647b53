// SPDX-License-Identifier: BSD-3-Clause
// Steps path_policy and keeps its last minute, which it saves when the ring closes or the services
// are given up. It also logs the reasons. Not thread-safe.
#pragma once

#include "plugin/paths/replay/decision_store.hpp"
#include "plugin/paths/replay/reason_watch.hpp"
#include "plugin/paths/replay/step_tape.hpp"

namespace diskhb::paths {

class path_recorder {
  public:
    // Enough for a minute in which all views of 32 nodes change in each step.
    static constexpr std::size_t bytes_most = std::size_t{4} << 20;

    // `log` must outlive the recorder.
    explicit path_recorder(spdlog::logger& log, std::string folder = decisions_folder)
        : log_(log), store_(log, std::move(folder)) {}

    // Each step of the policy must be taken here.
    const path_decision& step(path_policy& policy, const config::path_rules& rules,
                              const path_input& input, path_policy::time now);
    bool is_saving() const noexcept { return !store_.is_idle(); }

  private:
    void follow(std::uint32_t own_id, const path_decision& decision, path_policy::time now);

    spdlog::logger& log_;
    decision_store store_;
    step_tape tape_{bytes_most};
    reason_watch reasons_;
    bool has_stepped_ = false;
    std::set<std::uint32_t> closed_;
};

}  // namespace diskhb::paths
