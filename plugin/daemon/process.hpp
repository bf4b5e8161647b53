// SPDX-License-Identifier: BSD-3-Clause
// Controls the daemon's own process: memory locking, scheduling, logging to the journal or stderr,
// and notifications to systemd (sd_notify(3)). Called from main() and the main loop. Some functions
// must be called before any other thread starts; see their comments.
#pragma once

#include <spdlog/common.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace spdlog {
class logger;
}

namespace diskhb::daemon {

// Creates a logger that writes as `program` to the journal if stderr is connected to it
// (JOURNAL_STREAM in systemd.exec(5)), otherwise to stderr.
std::shared_ptr<spdlog::logger> make_logger(const std::string& program);

// Whether `fd` is connected to the journal.
bool is_journal(int fd);

// Logs a line with an id from message_ids.hpp as MESSAGE_ID if stderr is connected to the journal;
// otherwise, or with an empty id, logs an ordinary line.
void log_event(spdlog::logger& log, spdlog::level::level_enum level, const std::string& text,
               const char* message_id);

// Reduces the stack size of all threads started later, because keep_memory() locks entire stacks.
void use_small_stacks();

// Protects the process from the OOM killer, and locks all current and future memory, so that
// swapping does not stall the daemon. If either fails, logs a warning and continues. Does not lock
// if RLIMIT_MEMLOCK cannot be raised to unlimited, since later allocations would fail. Call it
// after reading the configuration, so that a configuration error is the only line logged.
void keep_memory(spdlog::logger& log);

// Tells the kernel that writes to block devices wait for this process, so that its allocations in
// the kernel do not wait for such writes (PR_SET_IO_FLUSHER in prctl(2)). If that fails, logs it
// and continues. Call before any other thread starts.
void become_io_flusher(spdlog::logger& log);

// Switches the process to SCHED_RR. Call before any other thread starts.
void become_realtime(spdlog::logger& log);

// The notify functions have no effect if the daemon was not started by systemd.
void notify_ready(const std::string& status);
void notify_status(const std::string& status);
// Gives the process 2.3 s to exit, whatever TimeoutStopSec says; call it again for more time. The
// units have short timeouts, since systemd waits four of them for a thread that hangs in I/O.
void notify_stopping();
void notify_watchdog();
// Raises the WatchdogSec of a unit that has one.
void extend_watchdog(std::chrono::microseconds timeout);
// The interval at which to call notify_watchdog(): half of systemd's timeout. nullopt if the
// watchdog is disabled.
std::optional<std::chrono::microseconds> watchdog_interval();

// Terminates the process with `exit_code` once `after` has elapsed, even if its threads hang.
void end_at_the_latest(std::chrono::milliseconds after, int exit_code = 0);

}  // namespace diskhb::daemon
