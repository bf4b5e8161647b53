// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/process.hpp"

// Makes sd-journal.h omit the source file and line from messages.
#define SD_JOURNAL_SUPPRESS_LOCATION

#include <fmt/format.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/sinks/systemd_sink.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-journal.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>

#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/daemon/capabilities.hpp"
#include "plugin/daemon/limitations.hpp"
#include "plugin/daemon/maintenance.hpp"

namespace diskhb::daemon {

namespace {

// Memory locking covers entire stacks, and the default of 8 MiB is far more than needed.
constexpr std::size_t stack_bytes = 512 * 1024;

volatile sig_atomic_t late_exit_code = 0;

// Maps spdlog's levels to syslog priorities, in the same way as spdlog's systemd sink.
int priority_of(spdlog::level::level_enum level) {
    constexpr std::array priorities = {LOG_DEBUG, LOG_DEBUG, LOG_INFO, LOG_WARNING,
                                       LOG_ERR,   LOG_CRIT,  LOG_INFO};
    return priorities.at(static_cast<std::size_t>(level));
}

void do_without(spdlog::logger& log, const std::string& text,
                spdlog::level::level_enum level = spdlog::level::warn) {
    log.log(level, "{}", text);
    limitations().push_back(text);
}

// Messages quote paths, names and the output of programs, which must not forge a line of the log.
class printable_logger : public spdlog::logger {
  public:
    using spdlog::logger::logger;

  private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        const auto text = printable({message.payload.data(), message.payload.size()});
        auto clean = message;
        clean.payload = text;
        spdlog::logger::sink_it_(clean);
    }
};

}  // namespace

bool is_journal(int fd) {
    const char* stream = std::getenv("JOURNAL_STREAM");
    struct stat found{};
    return stream != nullptr && fstat(fd, &found) == 0 &&
           fmt::format("{}:{}", found.st_dev, found.st_ino) == stream;
}

std::shared_ptr<spdlog::logger> make_logger(const std::string& program) {
    const bool journal = is_journal(STDERR_FILENO);
    auto logger = std::make_shared<printable_logger>(
        program, journal
                     ? spdlog::sink_ptr(std::make_shared<spdlog::sinks::systemd_sink_mt>(program))
                     : std::make_shared<spdlog::sinks::stderr_sink_mt>());
    logger->set_pattern(journal ? "%v" : "%Y-%m-%d %H:%M:%S.%e %l: %v");
    logger->flush_on(spdlog::level::trace);
    return logger;
}

void log_event(spdlog::logger& log, spdlog::level::level_enum level, const std::string& text,
               const char* message_id) {
    if (*message_id == '\0' || !is_journal(STDERR_FILENO)) {
        log.log(level, "{}", text);
        return;
    }
    (void)sd_journal_send("MESSAGE=%s", printable(text).c_str(), "MESSAGE_ID=%s", message_id,
                          "PRIORITY=%i", priority_of(level), "SYSLOG_IDENTIFIER=%s",
                          log.name().c_str(), nullptr);
}

void use_small_stacks() {
#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)  // sanitizers need more stack
    pthread_attr_t attributes;
    if (pthread_attr_init(&attributes) == 0) {
        if (pthread_attr_setstacksize(&attributes, stack_bytes) == 0) {
            (void)pthread_setattr_default_np(&attributes);
        }
        (void)pthread_attr_destroy(&attributes);
    }
#endif
}

void keep_memory(spdlog::logger& log) {
    // The unit has set it. Once a process has read a key, only root may write to this file.
    constexpr const char* oom_path = "/proc/self/oom_score_adj";
    if (content_of(oom_path) != "-1000\n" && !(std::ofstream(oom_path) << "-1000" << std::flush)) {
        do_without(log, "the OOM killer may kill this daemon: cannot set oom_score_adj to -1000");
    }
    rlimit unlimited{RLIM_INFINITY, RLIM_INFINITY};
    if (setrlimit(RLIMIT_MEMLOCK, &unlimited) != 0) {
        rlimit limit{};
        (void)getrlimit(RLIMIT_MEMLOCK, &limit);
        if (limit.rlim_cur != RLIM_INFINITY) {
            do_without(log, fmt::format("memory is not locked: RLIMIT_MEMLOCK is {} B and cannot "
                                        "be raised; this daemon "
                                        "may stall when the host swaps",
                                        limit.rlim_cur));
            return;
        }
    }
    if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0) {
        do_without(
            log, fmt::format("memory is not locked: {}; this daemon may stall when the host swaps",
                             std::strerror(errno)));
    }
}

void become_io_flusher(spdlog::logger& log) {
    // After maintenance, the process still has the state, but not the capability to set it.
    if (!is_io_flusher(content_of("/proc/self/stat")) &&
        prctl(PR_SET_IO_FLUSHER, 1UL, 0UL, 0UL, 0UL) != 0) {
        do_without(log,
                   fmt::format("cannot set PR_SET_IO_FLUSHER: {}; if DRBD or a cluster file system "
                               "uses the ring, a "
                               "lack of memory can stall it: see PEERS in diskhbd(8)",
                               std::strerror(errno)),
                   spdlog::level::info);
    }
}

void become_realtime(spdlog::logger& log) {
    sched_param parameters{};
    parameters.sched_priority = realtime_priority;
    if (sched_setscheduler(0, SCHED_RR, &parameters) != 0) {
        do_without(log,
                   fmt::format("cannot enable real-time scheduling: {}", std::strerror(errno)));
    }
}

void notify_ready(const std::string& status) {
    (void)sd_notify(0, ("READY=1\nSTATUS=" + printable(status)).c_str());
}
void notify_status(const std::string& status) {
    (void)sd_notify(0, ("STATUS=" + printable(status)).c_str());
}
void notify_stopping() {
    // systemd would kill a process that stays.
    if (this_process_phase() != process_phase::entering_maintenance) {
        (void)sd_notify(0, "STOPPING=1\nEXTEND_TIMEOUT_USEC=2300000");
    }
}
void notify_watchdog() { (void)sd_notify(0, "WATCHDOG=1"); }

void extend_watchdog(std::chrono::microseconds timeout) {
    if (const auto interval = watchdog_interval(); interval && 2 * *interval < timeout) {
        (void)sd_notify(0, ("WATCHDOG_USEC=" + std::to_string(timeout.count())).c_str());
    }
}

std::optional<std::chrono::microseconds> watchdog_interval() {
    std::uint64_t timeout_us = 0;
    if (sd_watchdog_enabled(0, &timeout_us) <= 0 || timeout_us < 2) {
        return std::nullopt;
    }
    return std::chrono::microseconds(timeout_us / 2);
}

void end_at_the_latest(std::chrono::milliseconds after, int exit_code) {
    // A daemon that exits instead of entering maintenance has failed, so that systemd restarts it.
    late_exit_code =
        this_process_phase() == process_phase::entering_maintenance ? EXIT_FAILURE : exit_code;
    struct sigaction action{};
    action.sa_handler = [](int) { _exit(late_exit_code); };
    (void)sigaction(SIGALRM, &action, nullptr);
    const auto us = std::chrono::microseconds(after).count();
    const itimerval timer{{0, 0}, {us / 1000000, us % 1000000}};
    (void)setitimer(ITIMER_REAL, &timer, nullptr);
}

}  // namespace diskhb::daemon
