// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/startup_wait.hpp"

#include <spdlog/logger.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <thread>
#include <utility>

#include "base/thread_name.hpp"
#include "plugin/corosync/maintenance_group.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/control_server.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::daemon {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::steady_clock;

startup_wait::actions startup_wait::step(const std::optional<attempt_result>& finished,
                                         time_point now) {
    actions next;
    if (finished) {
        is_attempting_ = false;
        next_attempt_ = now + retry_interval;
        if (finished->how != outcome::not_yet) {
            next.end = finished;
            next.log = waits_for_.empty() || finished->how == outcome::refused
                           ? std::string()
                           : "no longer waiting; continuing startup";
            waits_for_.clear();
            return next;
        }
        wait(finished->text, next);
    }
    if (is_attempting_) {
        if (now - attempt_begun_ < ready_after) {
            next.wake = attempt_begun_ + ready_after;
        } else if (waits_for_.empty()) {
            wait("slow start; perhaps the host names in corosync.conf have not been resolved yet",
                 next);
        }
        return next;
    }
    if (now < next_attempt_) {
        next.wake = next_attempt_;
        return next;
    }
    is_attempting_ = true;
    attempt_begun_ = now;
    next.begin_attempt = true;
    next.wake = now + ready_after;
    return next;
}

void startup_wait::wait(const std::string& text, actions& next) {
    next.notify_ready = !std::exchange(is_ready_notified_, true);
    if (text != waits_for_) {
        waits_for_ = text;
        next.log = "waiting: " + text;
    }
}

namespace {

constexpr std::chrono::milliseconds attempt_end_timeout{100};

// Shared by the loop and the attempt's thread, which may outlive the loop.
struct attempt_state {
    std::mutex lock;
    asio::io_context* loop = nullptr;  // null once the loop has been destroyed
    bool is_running = false;
    std::condition_variable ended;
};

struct attempt_end {
    startup_wait::attempt_result result;
    std::exception_ptr error;  // the exception to rethrow; null unless `how` is refused
};

attempt_end run_attempt(const std::function<void()>& attempt) {
    using outcome = startup_wait::outcome;
    try {
        attempt();
        return {{outcome::ready, {}}, nullptr};
    } catch (const not_yet& problem) {
        return {{outcome::not_yet, problem.what()}, nullptr};
    } catch (...) {
        return {{outcome::refused, {}}, std::current_exception()};
    }
}

class startup_loop {
  public:
    startup_loop(const startup_options& options, std::function<void()> attempt, spdlog::logger& log)
        : options_(options),
          attempt_(std::move(attempt)),
          log_(log),
          signals_(loop_, SIGTERM, SIGINT, SIGHUP),
          timer_(loop_),
          state_(std::make_shared<attempt_state>()) {
        state_->loop = &loop_;
    }
    ~startup_loop() {
        const std::lock_guard guard(state_->lock);
        state_->loop = nullptr;
    }
    startup_loop(const startup_loop&) = delete;
    startup_loop& operator=(const startup_loop&) = delete;

    bool run() {
        handle_signals(signals_, log_, [] {}, [this] { loop_.stop(); });
        feed_watchdog(loop_);
        step({});
        loop_.run();
        if (end_ && end_->error) {
            std::rethrow_exception(end_->error);
        }
        if (!end_) {
            notify_stopping();
            log_.info("stopped while waiting");
        }
        return end_.has_value();
    }
    // Waits up to attempt_end_timeout for a running attempt to finish. Returns whether the attempt
    // is still running. Call after run().
    bool is_hanging() const {
        std::unique_lock guard(state_->lock);
        return !state_->ended.wait_for(guard, attempt_end_timeout,
                                       [this] { return !state_->is_running; });
    }

  private:
    void step(const std::optional<attempt_end>& finished) {
        const auto next = machine_.step(finished ? std::optional(finished->result) : std::nullopt,
                                        steady_clock::now());
        if (!next.log.empty()) {
            const bool is_normal = next.end || is_in_maintenance();
            log_.log(is_normal ? spdlog::level::info : spdlog::level::warn, "{}", next.log);
        }
        if (next.end) {
            end_ = finished;
            loop_.stop();
            return;
        }
        if (next.notify_ready) {
            notify_ready("waiting: " + machine_.waits_for());
            open_control();
        } else if (!next.log.empty()) {
            notify_status("waiting: " + machine_.waits_for());
        }
        if (next.begin_attempt) {
            begin_attempt();
        }
        if (next.wake) {
            run_after(timer_, *next.wake - steady_clock::now(), [this] { step({}); });
        }
    }

    void begin_attempt() {
        {
            const std::lock_guard guard(state_->lock);
            state_->is_running = true;
        }
        std::thread([this, attempt = attempt_, state = state_] {
            name_this_thread("dhb-start");
            auto ended = run_attempt(attempt);
            const std::lock_guard guard(state->lock);
            state->is_running = false;
            state->ended.notify_all();
            if (state->loop != nullptr) {
                asio::post(*state->loop, [this, ended = std::move(ended)] { step(ended); });
            }
        }).detach();
    }

    void open_control() {
        try {
            control_ = std::make_unique<control_server>(
                loop_, options_.program.c_str(), options_.control_socket(),
                [this](const std::string&, const control_server::answer_function& answer) {
                    answer(waiting_reply(options_.program, machine_.waits_for()));
                });
        } catch (const setup_error& problem) {
            log_.warn("cannot open the control socket while waiting: {}", problem.what());
        }
    }

    const startup_options& options_;
    std::function<void()> attempt_;
    spdlog::logger& log_;
    asio::io_context loop_;
    asio::signal_set signals_;
    asio::steady_timer timer_;
    startup_wait machine_;
    std::shared_ptr<attempt_state> state_;
    std::unique_ptr<control_server> control_;
    std::optional<attempt_end> end_;
};

// Postpones `attempt` while the node is in maintenance, and may announce that to the other nodes.
std::function<void()> after_maintenance(bool announces, std::function<void()> attempt) {
    return [announces, start = std::move(attempt),
            announcement = std::make_shared<std::optional<corosync::maintenance_announcement>>()] {
        if (is_in_maintenance()) {
            if (announces && !*announcement) {
                announcement->emplace();
            }
            throw not_yet(control::maintenance_text);
        }
        announcement->reset();
        start();
    };
}

}  // namespace

bool wait_for_start(const startup_options& options, std::function<void()> attempt,
                    spdlog::logger& log) {
    bool is_hanging = false;
    {
        startup_loop loop(
            options, after_maintenance(options.announces_maintenance, std::move(attempt)), log);
        if (loop.run()) {
            this_process_phase() = process_phase::running;
            return true;
        }
        is_hanging = loop.is_hanging();
    }
    if (is_hanging) {
        // The attempt is still blocked in the resolver: exit without waiting for it.
        end_at_the_latest(std::chrono::milliseconds(1));
    }
    return false;
}

}  // namespace diskhb::daemon
