// SPDX-License-Identifier: BSD-3-Clause
// Writes saved decisions into a folder, and keeps their number and rate bounded. A thread that
// exists only meanwhile does the I/O, and nothing waits for it. Not thread-safe.
#pragma once

#include <spdlog/fwd.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <string>

#include "plugin/sensor/background_job.hpp"

namespace diskhb::paths {

// Which decisions of one kind are saved: the first of a storm, and then ever fewer. A pure state
// machine; not thread-safe.
class save_pace {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr unsigned at_once = 3;
    // Each further one is four times as long.
    static constexpr std::chrono::minutes first_pause{10};
    static constexpr std::chrono::days pause_most{30};
    static constexpr std::chrono::hours storm_ends_after{6};

    // Call for each decision.
    bool admits(time now) noexcept {
        if (now - decided_at_ >= storm_ends_after) {
            *this = {};
        }
        decided_at_ = now;
        if (saved_ >= at_once) {
            if (now - saved_at_ < pause_) {
                return false;
            }
            pause_ = std::min<time>(4 * pause_, pause_most);
        }
        ++saved_;
        saved_at_ = now;
        return true;
    }

  private:
    unsigned saved_ = 0;  // in this storm
    time saved_at_{0};
    time decided_at_{0};
    time pause_ = first_pause;
};

inline constexpr const char* decisions_folder = "/var/lib/diskhb/decisions";

// Each has its own pace and its own files, so a storm of one displaces no other.
enum class decision_kind { close, relay };

class decision_store {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr std::size_t files_most = 10;  // of each kind
    static constexpr std::size_t waiting_most = 3;
    static constexpr std::chrono::seconds hangs_after{10};

    // The parent of `folder` must exist. `log` must outlive the store.
    explicit decision_store(spdlog::logger& log, std::string folder = decisions_folder)
        : log_(log), folder_(std::move(folder)) {}

    // Calls `make` for the content, unless too many have been saved. It gets the start of a title.
    void save(decision_kind kind, time now,
              const std::function<std::string(const std::string&)>& make);
    // Logs what has become of a file, and begins the next. Call every step.
    void step(time now);
    bool is_idle() const noexcept { return waiting_.empty() && !job_.is_running(); }

  private:
    struct order {
        decision_kind kind;
        std::string name;
        std::string content;
    };

    void complain(const std::string& problem);

    spdlog::logger& log_;
    std::string folder_;
    std::map<decision_kind, save_pace> paces_;
    std::deque<order> waiting_;
    sensor::background_job<std::error_code> job_{"dhb-decisions"};
    std::string name_;  // of the file that the job writes
    time began_{0};
    bool has_complained_ = false;  // since the last success
};

}  // namespace diskhb::paths
