// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/daemon/copy_daemon.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <csignal>
#include <thread>
#include <utility>

#include "control/copy_status.hpp"
#include "engine/engine_thread.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/main_loop.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::copyd {

using boost::system::error_code;
using std::chrono::steady_clock;

namespace {

constexpr std::chrono::milliseconds change_interval{200};
constexpr std::chrono::milliseconds settle_interval{2};
constexpr std::chrono::milliseconds stop_timeout{1000};
constexpr std::chrono::milliseconds stop_at_most{1900};

copy::copy_job_options options_of(const ringd::daemon_config& config,
                                  const ringd::ring_config& ring) {
    copy::copy_job_options options;
    options.source = ring.roles.send_volume;
    options.target = ring.roles.copy.target;
    options.cluster_name = config.cluster_name;
    options.key = ring.engine.key;
    options.node_id = config.node_id;
    options.rate_bytes_per_s = ring.roles.copy.rate_bytes_per_s;
    options.backend = engine::backend_of(ring.engine.backend);
    return options;
}

using daemon::to_ms;
using daemon::to_us;

control::copy_counters counters_of(const copy::copy_job_status& job) {
    const auto& counts = job.counters;
    return {counts.table_reads,
            counts.torn_reads,
            counts.rejected_reads,
            counts.stale_reads,
            counts.blocks_announced,
            counts.ring_bytes_read,
            counts.ring_bytes_written,
            counts.ring_writes,
            counts.lives,
            counts.laps,
            counts.restarts,
            job.source_losses,
            job.target_losses};
}

control::copied_ring status_of(const ringd::ring_config& ring, const copy::copy_job_status& job) {
    control::copied_ring status;
    status.interface = ring.interface;
    status.source = ring.roles.send_volume;
    status.target = ring.roles.copy.target;
    status.rate_bytes_per_s = ring.roles.copy.rate_bytes_per_s;
    status.state = copy_job_state_name(job.state);
    status.error = job.error;
    status.io_errno = job.io_errno;
    if (job.incarnation != 0) {
        status.incarnation = fmt::format("{:016x}", job.incarnation);
        status.announced_ago_ms = to_ms(job.announced_ago);
    }
    status.beat = job.beat;
    status.behind_ms = to_ms(job.behind);
    status.lag_us_p50 = to_us(job.lag_p50);
    status.lag_us_p99 = to_us(job.lag_p99);
    status.lag_us_most = to_us(job.lag_most);
    status.memory_bytes = job.memory_bytes;
    status.counters = counters_of(job);
    return status;
}

// The state of a job, followed by its error if it has one.
std::string state_text(const copy::copy_job_status& job) {
    return fmt::format("{}{}{}", copy_job_state_name(job.state), job.error.empty() ? "" : ": ",
                       job.error);
}

}  // namespace

// A copy request that is answered once the writes are on the copy targets. The handler of its timer
// holds a reference, which keeps the object alive.
class copy_daemon::waiting_request : public std::enable_shared_from_this<waiting_request> {
  public:
    waiting_request(boost::asio::io_context& loop, std::chrono::milliseconds timeout,
                    daemon::control_server::answer_function answer)
        : timer_(loop), timeout_(timeout), answer_(std::move(answer)) {}

    void add(const copied_ring& ring, std::uint64_t ticket) { waits_.emplace_back(&ring, ticket); }

    void look() {
        std::erase_if(waits_,
                      [](const auto& each) { return each.first->job->is_settled(each.second); });
        const auto took = steady_clock::now() - begun_;
        if (waits_.empty()) {
            answer_(daemon::copied_reply(true, took));
            return;
        }
        if (took >= timeout_) {
            const auto& [ring, ticket] = waits_.front();
            answer_(daemon::error_reply(
                fmt::format("ring {}: not copied within {} ms: {}", ring->config->interface,
                            timeout_.count(), state_text(ring->job->status())),
                exit_failed));
            return;
        }
        daemon::run_after(timer_, settle_interval, [self = shared_from_this()] { self->look(); });
    }

  private:
    boost::asio::steady_timer timer_;
    std::chrono::milliseconds timeout_;
    daemon::control_server::answer_function answer_;
    std::vector<std::pair<const copied_ring*, std::uint64_t>> waits_;
    const steady_clock::time_point begun_ = steady_clock::now();
};

void refuse_nothing_to_copy(const ringd::daemon_config& config) {
    if (std::none_of(config.rings.begin(), config.rings.end(), [](const ringd::ring_config& ring) {
            return ring.roles.copy.mode == ringd::copy_mode::builtin;
        })) {
        throw setup_error(exit_config,
                          "no ring has copy = \"builtin\" in diskhb.toml: nothing to do");
    }
}

copy_daemon::copy_daemon(const ringd::daemon_config& config, spdlog::logger& log)
    : config_(config),
      log_(log),
      started_(steady_clock::now()),
      signals_(loop_, SIGTERM, SIGINT, SIGHUP) {
    refuse_nothing_to_copy(config_);
    for (const auto& ring : config_.rings) {
        if (ring.roles.copy.mode == ringd::copy_mode::builtin) {
            rings_.push_back(
                {&ring, std::make_unique<copy::copy_job>(options_of(config_, ring)), {}, {}});
        }
    }
    control_ = std::make_unique<daemon::control_server>(
        loop_, "diskhb-copyd", config_.copy_socket,
        std::bind_front(&copy_daemon::handle_request, this));
}

void copy_daemon::run(const std::string& config_path) {
    for (auto& ring : rings_) {
        ring.job->start();
        log_.info("ring {}: copying the slot of node {} from {} to {}", ring.config->interface,
                  config_.node_id, ring.config->roles.send_volume, ring.config->roles.copy.target);
    }
    daemon::handle_signals(
        signals_, log_,
        [this, config_path] {
            if (!daemon::read_log_level(log_, config_path)) {
                log_.info(
                    "a reload changes only the log level: restart diskhb-copyd to apply other "
                    "keys");
            }
        },
        [this] { loop_.stop(); });
    daemon::repeat(loop_, change_interval, [this] { log_changes(); });
    daemon::feed_watchdog(loop_);
    status_text_ = status_text();
    daemon::notify_ready(status_text_);
    loop_.run();
    stop();
}

void copy_daemon::log_changes() {
    for (auto& ring : rings_) {
        const auto job = ring.job->status();
        auto text = fmt::format("ring {}: copying {} to {}: {}", ring.config->interface,
                                ring.config->roles.send_volume, ring.config->roles.copy.target,
                                state_text(job));
        // A failing device is reopened repeatedly: log its error once, not every change of state.
        const bool is_known = !job.error.empty() && job.error == ring.last_error;
        if (text == ring.last_logged || is_known) {
            continue;
        }
        ring.last_error = job.error;
        log_.log(job.error.empty() ? spdlog::level::info : spdlog::level::warn, "{}", text);
        ring.last_logged = std::move(text);
    }
    auto text = status_text();
    if (text != status_text_) {
        status_text_ = std::move(text);
        daemon::notify_status(status_text_);
    }
}

std::string copy_daemon::status_reply() const {
    control::copy_daemon_status status;
    daemon::identify(status, config_, steady_clock::now() - started_);
    for (const auto& ring : rings_) {
        status.rings.push_back(status_of(*ring.config, ring.job->status()));
    }
    return control::json_text(control::as_json(status));
}

// A summary for `systemctl status`, such as "dhb0 copying to /dev/mapper/diskhb-remote".
std::string copy_daemon::status_text() const {
    std::vector<std::string> parts;
    for (const auto& ring : rings_) {
        const auto state = ring.job->status().state;
        const bool copies = state == copy::copy_job_state::copying;
        parts.push_back(fmt::format("{} {}{}", ring.config->interface, copy_job_state_name(state),
                                    copies ? " to " + ring.config->roles.copy.target : ""));
    }
    return fmt::format("{}", fmt::join(parts, "; "));
}

void copy_daemon::handle_request(const std::string& line,
                                 const daemon::control_server::answer_function& answer) {
    const auto request = control::parse_request(line);
    switch (request.verb) {
        case control::request_verb::status:
            answer(status_reply());
            return;
        case control::request_verb::version:
            answer(daemon::version_reply());
            return;
        case control::request_verb::copy:
            handle_copy(request, answer);
            return;
        case control::request_verb::ping:
        case control::request_verb::services:
        case control::request_verb::episodes:
        case control::request_verb::invalid:
            break;
    }
    answer(daemon::error_reply(
        request.error.empty() ? "diskhb-copyd supports only the status, copy and version requests"
                              : request.error,
        exit_usage));
}

void copy_daemon::handle_copy(const control::control_request& request,
                              const daemon::control_server::answer_function& answer) {
    const auto begun = steady_clock::now();
    if (request.node_id != 0) {
        answer(daemon::error_reply(
            "diskhb-copyd does not forward requests to other nodes; send them to diskhbd",
            exit_usage));
        return;
    }
    const auto waiting = std::make_shared<waiting_request>(loop_, request.timeout, answer);
    bool is_any = false;
    for (auto& ring : rings_) {
        if (!request.ring.empty() && ring.config->interface != request.ring) {
            continue;
        }
        is_any = true;
        const std::uint64_t ticket = ring.job->request_copy();
        log_.debug("ring {}: asked to copy now{}, while {}", ring.config->interface,
                   request.wait ? " and to confirm it" : "",
                   copy_job_state_name(ring.job->status().state));
        if (ticket == 0) {
            answer(daemon::error_reply(
                fmt::format("ring {}: {}", ring.config->interface, state_text(ring.job->status())),
                exit_volume));
            return;
        }
        waiting->add(ring, ticket);
    }
    if (!is_any) {
        answer(daemon::error_reply(fmt::format("diskhb-copyd does not copy ring {}", request.ring),
                                   exit_usage));
    } else if (request.wait) {
        waiting->look();
    } else {
        answer(daemon::copied_reply(false, steady_clock::now() - begun));
    }
}

void copy_daemon::stop() {
    daemon::end_at_the_latest(stop_at_most);
    daemon::notify_stopping();
    // Stop the jobs in parallel, because multiple devices may be hung at the same time.
    std::vector<std::jthread> stoppers;
    for (auto& ring : rings_) {
        stoppers.emplace_back([&ring] { ring.job->stop(stop_timeout); });
    }
    stoppers.clear();  // joins them
    control_.reset();
    log_.info("stopped");
}

}  // namespace diskhb::copyd
