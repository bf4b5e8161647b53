// SPDX-License-Identifier: BSD-3-Clause
// Helpers for the daemons' main loops. Call on the loop's thread; none of these
// functions stops the loop.
#pragma once

#include <spdlog/fwd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <functional>

namespace diskhb::daemon {

// Calls `action` after `delay`, unless the timer is cancelled, set again or destroyed before.
template <class Action>
void run_after(boost::asio::steady_timer& timer, std::chrono::steady_clock::duration delay,
               Action action) {
    timer.expires_after(delay);
    timer.async_wait([action = std::move(action)](const boost::system::error_code& error) {
        if (!error) {
            action();
        }
    });
}

// Calls `action` periodically, first after one `interval`, until the loop is stopped.
void repeat(boost::asio::io_context& loop, std::chrono::steady_clock::duration interval,
            std::function<void()> action);

// Call before the pool has other work. `count` must be the number of its threads.
void name_threads(boost::asio::thread_pool& pool, std::size_t count, const char* name);

// Periodically notifies systemd's watchdog from the loop, if the watchdog is enabled.
void feed_watchdog(boost::asio::io_context& loop);

// SIGHUP calls `on_hangup`; every other signal in the set is logged and calls `on_stop`. If the
// node is in maintenance, SIGHUP calls `on_stop` of a running daemon (maintenance.hpp). Both
// functions may be called more than once. The set must outlive the loop.
void handle_signals(boost::asio::signal_set& signals, spdlog::logger& log,
                    std::function<void()> on_hangup, std::function<void()> on_stop);

}  // namespace diskhb::daemon
