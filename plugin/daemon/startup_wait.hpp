// SPDX-License-Identifier: BSD-3-Clause
// Starts a daemon while the machine is booting. If an error may resolve itself (not_yet in
// cluster_config.hpp: an address that is not yet assigned to any interface, a name that does not
// resolve yet), the daemon waits and tries again, just as for a missing volume. Any other error
// aborts the start. Sends READY to systemd before waiting, so that units ordered after the daemon,
// especially Corosync, are not delayed.
#pragma once

#include <spdlog/fwd.h>

#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "plugin/config/cluster_config.hpp"

namespace diskhb::daemon {

// Decides when to attempt the start, when to report READY and what to log. A pure state machine:
// takes events and times, and returns actions.
class startup_wait {
  public:
    using time_point = std::chrono::steady_clock::time_point;
    // An attempt to start may block in the resolver. If the attempt takes longer than this, the
    // daemon reports READY to systemd anyway and logs that it is waiting.
    static constexpr std::chrono::milliseconds ready_after{200};
    static constexpr std::chrono::milliseconds retry_interval{1000};

    enum class outcome { ready, not_yet, refused };
    struct attempt_result {
        outcome how = outcome::ready;
        std::string text;  // for not_yet: the reason for waiting
    };
    struct actions {
        bool begin_attempt = false;
        bool notify_ready = false;  // true only once, when the first wait begins
        std::optional<attempt_result> end;
        std::string log;  // one line to log; empty if nothing has changed
        std::optional<time_point> wake;
    };

    // `finished`: the result of the attempt that has ended since the last step, if any.
    actions step(const std::optional<attempt_result>& finished, time_point now);
    // What the daemon is waiting for, as one line for display; empty if it is not waiting.
    const std::string& waits_for() const noexcept { return waits_for_; }

  private:
    void wait(const std::string& text, actions& next);

    bool is_attempting_ = false;
    bool is_ready_notified_ = false;
    time_point attempt_begun_{};
    time_point next_attempt_{};
    std::string waits_for_;
};

// Used to open the control socket while the daemon is waiting. Every request then gets an error
// with the reason for waiting.
struct startup_options {
    std::string program;  // name of the daemon, e.g. "diskhbd"
    // Returns the path of the daemon's control socket; may throw.
    std::function<std::string()> control_socket;
    // Whether the daemon announces a maintenance to the other nodes; needs access to Corosync.
    bool announces_maintenance = true;
};

// Calls `attempt` on a separate thread, and repeats it as long as it throws not_yet. Rethrows any
// other exception. Returns true once `attempt` has succeeded, or false if SIGTERM or SIGINT arrived
// first; the process is then terminated shortly afterwards if `attempt` is hanging. Must be called
// before any other thread starts.
bool wait_for_start(const startup_options& options, std::function<void()> attempt,
                    spdlog::logger& log);

// Like wait_for_start(), but returns the configuration that `read` returns, or nullopt if the
// program should exit.
template <class Read>
auto wait_for_config(const startup_options& options, Read read, spdlog::logger& log)
    -> std::optional<decltype(read())> {
    // Shared, because an attempt that hangs in the resolver may outlive this function.
    auto config = std::make_shared<std::optional<decltype(read())>>();
    const bool has_ended =
        wait_for_start(options, [config, read] { config->emplace(read()); }, log);
    return has_ended ? std::move(*config) : std::nullopt;
}

}  // namespace diskhb::daemon
