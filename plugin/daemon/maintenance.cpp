// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/maintenance.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

#include "diskhb/error.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::daemon {

namespace {

// A write lock on this file extends the planned outage. Unlike a file, a lock ends with its
// process.
constexpr const char* outage_lock_path = "/run/diskhb-maintenance.lock";

}  // namespace

bool is_in_maintenance() { return access(maintenance_path, F_OK) == 0; }

bool is_outage_planned() {
    if (is_in_maintenance()) {
        return true;
    }
    const owned_fd file(open(outage_lock_path, O_RDONLY | O_CLOEXEC));
    struct flock lock{};
    lock.l_type = F_RDLCK;
    return file && fcntl(file.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type == F_WRLCK;
}

// Ignores errors: they only let the alerts return a few seconds early.
owned_fd extend_planned_outage() {
    owned_fd file(open(outage_lock_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    struct flock lock{};
    lock.l_type = F_WRLCK;
    (void)fchmod(file.get(), 0644);
    (void)fcntl(file.get(), F_OFD_SETLK, &lock);
    return file;
}

process_phase& this_process_phase() {
    static process_phase phase = process_phase::starting;
    return phase;
}

void execute_again(char** argv) {
    alarm(0);  // the timer of end_at_the_latest() would survive
    std::signal(SIGHUP, SIG_IGN);
    // The stop may have used most of the watchdog's time, and nothing feeds it while we load.
    notify_watchdog();
    // Not /proc/self/exe: the process would get the name "exe".
    const auto* const program = reinterpret_cast<const char*>(getauxval(AT_EXECFN));
    execv(program, argv);
    throw setup_error(exit_failed, fmt::format("{}: cannot be executed: {}; start the daemon again",
                                               program, std::strerror(errno)));
}

}  // namespace diskhb::daemon
