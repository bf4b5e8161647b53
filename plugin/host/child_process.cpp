// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/child_process.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "base/owned_fd.hpp"

namespace diskhb::daemon {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

std::vector<char*> pointers(const std::vector<std::string>& words) {
    std::vector<char*> all;
    for (const std::string& word : words) {
        all.push_back(const_cast<char*>(word.c_str()));
    }
    all.push_back(nullptr);
    return all;
}

// A child inherits our protection from the OOM killer (proc(5)); remove it.
void expose_to_oom_killer(pid_t pid) {
    std::ofstream(fmt::format("/proc/{}/oom_score_adj", pid)) << "0" << std::flush;
}

// Our environment plus the entries of `added`, which take precedence.
std::vector<std::string> environment_with(const std::vector<std::string>& added) {
    std::vector<std::string> all = added;
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string_view entry(*each);
        const auto name = entry.substr(0, entry.find('=') + 1);
        const bool is_replaced = std::any_of(added.begin(), added.end(), [&](const auto& one) {
            return one.compare(0, name.size(), name) == 0;
        });
        if (!is_replaced) {
            all.emplace_back(entry);
        }
    }
    return all;
}

}  // namespace

pid_t spawn(const std::vector<std::string>& words, const program_streams& streams,
            const std::vector<std::string>& environment, bool in_own_session) {
    const auto full_environment = environment_with(environment);
    const auto argument_pointers = pointers(words);
    const auto environment_pointers = pointers(full_environment);
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
        if (const int from = streams[static_cast<std::size_t>(fd)]; from >= 0) {
            posix_spawn_file_actions_adddup2(&files, from, fd);
        } else {
            posix_spawn_file_actions_addopen(&files, fd, "/dev/null", O_RDWR, 0);
        }
    }
    // Do not pass on any of our file descriptors, such as volumes or sockets.
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigfillset(&signals);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    // Do not let unknown programs inherit our real-time scheduling.
    const sched_param ordinary{0};
    posix_spawnattr_setschedpolicy(&attributes, SCHED_OTHER);
    posix_spawnattr_setschedparam(&attributes, &ordinary);
    // Use a separate process group, so that kill() also reaches the program's children.
    const int apart = in_own_session ? POSIX_SPAWN_SETSID : POSIX_SPAWN_SETPGROUP;
    posix_spawnattr_setflags(
        &attributes, static_cast<short>(apart | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                        POSIX_SPAWN_SETSCHEDULER));
    pid_t pid = 0;
    const int error = posix_spawnp(&pid, words.front().c_str(), &files, &attributes,
                                   argument_pointers.data(), environment_pointers.data());
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    errno = error;
    return error == 0 ? pid : -1;
}

std::string child_process::start(const std::vector<std::string>& words,
                                 const std::vector<std::string>& environment, listener on_end,
                                 program_streams given) {
    std::array<int, 2> pipe_fds{-1, -1};
    if (pipe2(pipe_fds.data(), O_CLOEXEC) != 0) {
        return std::strerror(errno);
    }
    owned_fd our_end(pipe_fds[0]);
    const owned_fd its_end(pipe_fds[1]);
    given.back() = given.back() >= 0 ? given.back() : its_end.get();
    pid_ = spawn(words, given, environment);
    if (pid_ < 0) {
        return std::strerror(errno);
    }
    expose_to_oom_killer(pid_);
    // Use the system call directly: <sys/pidfd.h> in glibc 2.36 cannot be used from C++.
    const int fd = static_cast<int>(syscall(SYS_pidfd_open, pid_, 0));
    if (fd < 0) {
        const std::string why = std::strerror(errno);
        kill();
        (void)waitpid(std::exchange(pid_, 0), nullptr, 0);
        return why;
    }
    on_end_ = std::move(on_end);
    errors_.assign(our_end.release());
    errors_.non_blocking(true);
    read_errors();
    ended_.assign(fd);
    ended_.async_wait(asio::posix::stream_descriptor::wait_read,
                      [self = shared_from_this()](const error_code&) { self->collect(); });
    return {};
}

void child_process::kill() noexcept {
    if (pid_ > 0) {
        (void)::kill(-pid_, SIGKILL);
    }
}

void child_process::abandon() noexcept {
    on_end_ = nullptr;
    kill();
}

void child_process::read_errors() {
    errors_.async_read_some(asio::buffer(buffer_), [self = shared_from_this()](
                                                       const error_code& error, std::size_t bytes) {
        if (!error) {
            self->take_errors(bytes);
            self->read_errors();
        }
    });
}

void child_process::take_errors(std::size_t bytes) {
    for (const char each : std::string_view(buffer_.data(), bytes)) {
        if (each == '\n' || each == '\r') {
            if (!line_.empty()) {
                last_line_ = std::exchange(line_, {});
            }
        } else if (line_.size() < line_bytes_max) {
            // Replace everything but printable ASCII, because the line is written to logs and
            // terminals.
            line_ += each >= ' ' && each <= '~' ? each : '?';
        }
    }
}

// Reads what the stderr pipe contains now, without waiting for more, because a grandchild may keep
// the pipe open.
void child_process::drain_errors() {
    error_code error;
    while (!error) {
        const std::size_t bytes = errors_.read_some(asio::buffer(buffer_), error);
        take_errors(bytes);
    }
    (void)errors_.close(error);
}

void child_process::collect() {
    // Kill any children that the program left running. This must be done before waitid(): until
    // then, the kernel cannot reuse the pid, which is also the id of the process group.
    kill();
    drain_errors();
    siginfo_t info{};
    outcome how;
    if (waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED) != 0) {
        how.exit_code = -1;
    } else if (info.si_code == CLD_EXITED) {
        how.exit_code = info.si_status;
    } else {
        how.signal = info.si_status;
    }
    pid_ = 0;
    how.last_line = line_.empty() ? last_line_ : line_;
    if (on_end_) {
        std::exchange(on_end_, nullptr)(how);
    }
}

}  // namespace diskhb::daemon
