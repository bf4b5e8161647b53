// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/main_loop.hpp"

#include <spdlog/logger.h>

#include <boost/asio/post.hpp>
#include <csignal>
#include <latch>
#include <utility>

#include "base/thread_name.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::daemon {

using boost::system::error_code;

void repeat(boost::asio::io_context& loop, std::chrono::steady_clock::duration interval,
            std::function<void()> action) {
    const auto timer = std::make_shared<boost::asio::steady_timer>(loop);  // its handler owns it
    run_after(*timer, interval, [&loop, timer, interval, action = std::move(action)] {
        action();
        repeat(loop, interval, action);
    });
}

void name_threads(boost::asio::thread_pool& pool, std::size_t count, const char* name) {
    // Each waits for the others, so that no thread takes two of these.
    const auto named = std::make_shared<std::latch>(count);
    for (std::size_t index = 0; index < count; ++index) {
        boost::asio::post(pool, [named, name] {
            name_this_thread(name);
            named->arrive_and_wait();
        });
    }
    named->wait();
}

void feed_watchdog(boost::asio::io_context& loop) {
    if (const auto interval = watchdog_interval(); interval) {
        notify_watchdog();
        repeat(loop, *interval, &notify_watchdog);
    }
}

void handle_signals(boost::asio::signal_set& signals, spdlog::logger& log,
                    std::function<void()> on_hangup, std::function<void()> on_stop) {
    signals.async_wait([&signals, &log, on_hangup = std::move(on_hangup),
                        on_stop = std::move(on_stop)](const error_code& error, int signal) {
        if (error) {
            return;
        }
        auto& phase = this_process_phase();
        if (signal == SIGHUP && phase == process_phase::running && is_in_maintenance()) {
            phase = process_phase::entering_maintenance;
            log.info("releasing the volumes for maintenance");
            on_stop();
        } else if (signal == SIGHUP) {
            on_hangup();
        } else {
            phase = process_phase::exiting;
            log.info("received signal {}, stopping", signal);
            on_stop();
        }
        handle_signals(signals, log, on_hangup, on_stop);
    });
}

}  // namespace diskhb::daemon
