// SPDX-License-Identifier: BSD-3-Clause
// Runs the copy command of a ring as a child process whenever copy_runner requests a run, and logs
// the outcome. Reads only our slot and one counter from the engine, and never blocks the engine's
// threads. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "plugin/config/ring_config.hpp"
#include "plugin/host/child_process.hpp"
#include "plugin/sites/copy_runner.hpp"

namespace diskhb::ringd {

class copy_command {
  public:
    // `count_writes` returns how many times this node has written its table block. All arguments
    // must outlive this object.
    copy_command(boost::asio::io_context& loop, const daemon_config& config,
                 const ring_config& ring, std::function<std::uint64_t()> count_writes,
                 std::function<diskhb::statistics()> statistics, spdlog::logger& log);
    ~copy_command();  // kills a running command
    copy_command(const copy_command&) = delete;
    copy_command& operator=(const copy_command&) = delete;

    void start();
    // Requests a run and returns its number; see copy_runner.
    std::uint64_t request();
    copy_runner::answer outcome_of(std::uint64_t run) const noexcept {
        return runner_.outcome_of(run);
    }
    const copy_runner_status& status() const noexcept { return runner_.status(); }

  private:
    void look();
    void arm();
    void run(const copy_runner::action& wanted);
    void on_ended(const run_outcome& outcome);
    void log_change(const copy_runner_status& before);

    boost::asio::io_context& loop_;
    const ring_config& ring_;
    std::function<std::uint64_t()> count_writes_;
    std::function<diskhb::statistics()> statistics_;
    std::optional<std::uint16_t> slot_;  // ours; it never changes once the engine knows it
    spdlog::logger& log_;
    const std::vector<std::string> environment_;
    copy_runner runner_;
    std::uint64_t look_interval_ns_;
    boost::asio::steady_timer timer_;
    std::shared_ptr<daemon::child_process> child_;
};

}  // namespace diskhb::ringd
