// SPDX-License-Identifier: BSD-3-Clause
// Helpers for the daemons' main loops. Call on the loop's thread; none of these
// functions stops the loop.
#pragma once

#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>

namespace spdlog {
class logger;
}

namespace diskhb::daemon {

// Calls `action` periodically, first after one `interval`, until the timer is cancelled or the loop
// is stopped. The timer must outlive the loop.
void repeat(boost::asio::steady_timer& timer, std::chrono::steady_clock::duration interval,
            std::function<void()> action);

// Periodically notifies systemd's watchdog from the loop, if the watchdog is enabled.
void feed_watchdog(boost::asio::steady_timer& timer);

// SIGHUP calls `on_hangup`; every other signal in the set is logged and calls `on_stop`. If the
// node is in maintenance, SIGHUP calls `on_stop` of a running daemon (maintenance.hpp). Both
// functions may be called more than once. The set must outlive the loop.
void handle_signals(boost::asio::signal_set& signals, spdlog::logger& log,
                    std::function<void()> on_hangup, std::function<void()> on_stop);

}  // namespace diskhb::daemon
