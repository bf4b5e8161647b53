// SPDX-License-Identifier: BSD-3-Clause
// Decides when the copy command of a ring runs: after writes, at most once per interval, one run at
// a time. Everything written during a run is covered by one further run. A pure state machine; not
// thread-safe.
#pragma once

#include <cstdint>
#include <string>

namespace diskhb::ringd {

enum class copy_reason { start, flush, request };
const char* copy_reason_name(copy_reason reason) noexcept;

struct copy_runner_options {
    std::uint64_t interval_ns = 0;  // minimum time from one start to the next
    std::uint64_t timeout_ns = 0;   // after this time, the command and its process group are killed
};

// How a run of the copy command ended.
struct run_outcome {
    bool has_started = true;  // if false, `error` is the reason
    int exit_code = 0;        // valid unless the command was killed by a signal
    int signal = 0;
    std::string error;  // why the command did not start, or its last line on stderr

    bool is_success() const noexcept { return has_started && signal == 0 && exit_code == 0; }
};
// Describes how a run ended, for example "exit status 3: no path to array 7".
std::string outcome_text(const run_outcome& outcome, bool was_killed, std::uint64_t timeout_ns);

struct copy_runner_status {
    std::uint64_t runs = 0;      // number of runs that were started
    std::uint64_t failures = 0;  // runs that failed or were killed
    std::uint64_t timeouts = 0;  // runs killed after the timeout; also counted as failures
    std::uint64_t flushes = 0;   // the ring's write count when the last run started
    bool is_running = false;
    std::uint64_t failures_in_row = 0;
    std::string error;          // error from the last run; empty if it succeeded
    std::uint64_t took_ns = 0;  // duration of the last run
    // When the oldest write not covered by a successful run was noticed; 0 if there is none.
    std::uint64_t uncovered_since_ns = 0;
};

class copy_runner {
  public:
    explicit copy_runner(const copy_runner_options& settings) noexcept : settings_(settings) {}

    // `total`: the ring's write count so far.
    void on_flushes(std::uint64_t total, std::uint64_t now_ns) noexcept;
    // Requests a run that starts after this call: immediately, or when the run in progress has
    // finished. Returns the number of the run, for outcome_of().
    std::uint64_t request() noexcept;
    enum class answer { waiting, succeeded, failed };
    answer outcome_of(std::uint64_t run) const noexcept;

    struct action {
        enum class kind { none, start, kill } what = kind::none;
        copy_reason reason = copy_reason::start;
        std::uint64_t run = 0;      // number of the run, counting from 1
        std::uint64_t flushes = 0;  // writes since the start of the last successful run
    };
    // Returns what to do now. After `start`, the caller must call on_ended() when the run has
    // ended. `kill` is returned at most once per run.
    action step(std::uint64_t now_ns) noexcept;
    // The latest time for the next call to step(); UINT64_MAX if there is nothing to do until
    // another function of this class is called.
    std::uint64_t next_ns() const noexcept;
    void on_ended(const run_outcome& outcome, std::uint64_t now_ns);

    const copy_runner_status& status() const noexcept { return status_; }
    // Maximum back-off after failures, unless the interval itself is longer.
    static constexpr std::uint64_t pause_ns_most = 10'000'000'000;

  private:
    bool wants_run() const noexcept { return has_news_ || wanted_run_ > status_.runs; }
    std::uint64_t earliest_ns() const noexcept;

    copy_runner_options settings_;
    copy_runner_status status_;
    bool has_news_ = true;  // there may be uncopied writes, as is always the case at startup
    bool is_killed_ = false;
    std::uint64_t flushes_seen_ = 0;
    // Number of writes seen when the last successful run started.
    std::uint64_t flushes_covered_ = 0;
    std::uint64_t begun_ns_ = 0;
    // When the first write since the last run began was noticed; 0 if there was none.
    std::uint64_t news_ns_ = 0;
    std::uint64_t wanted_run_ = 0;  // number of the last run that was requested
    std::uint64_t ended_runs_ = 0;
    std::uint64_t last_good_run_ = 0;
};

}  // namespace diskhb::ringd
