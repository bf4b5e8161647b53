// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_job.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sys/file.h>
#include <cstring>
#include <thread>

#include "base/content_of.hpp"
#include "base/owned_fd.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/host/file.hpp"
#include "plugin/text/interrupt.hpp"

namespace diskhb::setup {
namespace {

using namespace std::chrono_literals;

constexpr const char* lock_path = "/run/diskhb-setup.lock";
constexpr const char* state_path = "/run/diskhb-setup.json";

struct job_state {
    std::string request;
    pid_t pid = 0;
    control::setup_output output;
};
BOOST_DESCRIBE_STRUCT(job_state, (), (request, pid, output))

void write_state(const job_state& state) {
    cli::replace_entry(state_path, control::json_text(control::as_json(state)), 0600);
}

job_state read_state() {
    job_state state;
    control::read_json(control::parse_json(content_of(state_path)), state);
    return state;
}

// The lock is held as long as the descriptor is open in any process.
owned_fd try_lock() {
    owned_fd file(open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!file) {
        const auto why = std::generic_category().message(errno);
        throw setup_error(exit_permission,
                          fmt::format("{}: {}; run diskhb setup as root", lock_path, why));
    }
    return flock(file.get(), LOCK_EX | LOCK_NB) == 0 ? std::move(file) : owned_fd(-1);
}

void start_job(const std::string& request, const std::function<void(const job_report&)>& job) {
    job_state state{request, 0, {}};
    state.output.state = "running";
    write_state(state);
    (void)std::fflush(nullptr);
    const pid_t child = fork();
    if (child < 0) {
        throw setup_error(exit_failed,
                          "cannot start a process: " + std::generic_category().message(errno));
    }
    if (child > 0) {
        return;
    }
    (void)setsid();
    umask(022);  // the daemons do not run as root, and must be able to read what the steps create
    const owned_fd nowhere(open("/dev/null", O_RDWR | O_CLOEXEC));
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        (void)dup2(nowhere.get(), fd);
    }
    state.pid = getpid();
    try {
        write_state(state);
        job([&](const control::setup_output& output) {
            write_state({request, state.pid, output});
        });
    } catch (const std::exception& problem) {
        state.output = read_state().output;
        std::tie(state.output.state, state.output.error, state.output.exit_code) =
            std::tuple("failed", problem.what(), exit_failed);
        write_state(state);
    }
    _exit(0);
}

void end_job(const job_state& state) {
    if (state.pid > 0) {
        (void)kill(state.pid, SIGTERM);
    }
}

}  // namespace

control::setup_output follow_job(const std::string& request,
                                 const std::function<void(const job_report&)>& job,
                                 const job_report& report) {
    cli::catch_signals({SIGINT, SIGTERM});
    for (; !cli::interrupted; std::this_thread::sleep_for(100ms)) {
        if (const auto lock = try_lock()) {
            start_job(request, job);
            break;
        }
        const auto other = read_state();
        if (other.request == request) {
            break;
        }
        if (other.output.state == "waiting") {  // one that has begun to act may finish
            end_job(other);
        }
    }
    // The last node may have arrived just now.
    constexpr int looks_while_waiting = 10;
    for (int waits = 0;; std::this_thread::sleep_for(100ms)) {
        const bool has_ended = static_cast<bool>(try_lock());
        auto state = read_state();
        auto& output = state.output;
        if (state.request != request || (has_ended && output.state == "running")) {
            throw setup_error(exit_failed, "the set-up was ended; run the same command again");
        }
        report(output);
        waits = output.state == "waiting" ? waits + 1 : 0;
        if (has_ended || (waits >= looks_while_waiting && !cli::interrupted)) {
            return output;
        }
        if (cli::interrupted) {
            end_job(state);
        }
    }
}

}  // namespace diskhb::setup
