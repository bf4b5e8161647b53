// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/pacemaker_answer.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>

#include "plugin/control/pacemaker_status.hpp"
#include "plugin/host/daemon_status.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

namespace {

using std::chrono::steady_clock;
constexpr std::size_t answer_bytes_max = std::size_t{1} << 20;

control::pacemaker_status failed(const std::string& error) {
    control::pacemaker_status status;
    status.error = error;
    return status;
}

// The helper process, with its stdout connected to our pipe; the destructor kills and reaps it.
class helper_process {
  public:
    explicit helper_process(const std::string& path) {
        std::array<int, 2> pipe_ends{};
        if (pipe2(pipe_ends.data(), O_CLOEXEC) != 0) {
            error_ = errno;
            return;
        }
        output_ = pipe_ends[0];
        posix_spawn_file_actions_t files;
        posix_spawn_file_actions_init(&files);
        posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
        posix_spawn_file_actions_adddup2(&files, pipe_ends[1], STDOUT_FILENO);
        posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
        std::string program = path;
        const std::array<char*, 2> words = {program.data(), nullptr};
        error_ = posix_spawn(&pid_, path.c_str(), &files, nullptr, words.data(), environ);
        posix_spawn_file_actions_destroy(&files);
        (void)close(pipe_ends[1]);
    }
    helper_process(const helper_process&) = delete;
    helper_process& operator=(const helper_process&) = delete;
    ~helper_process() {
        if (output_ >= 0) {
            (void)close(output_);
        }
        if (error_ == 0) {
            (void)kill(pid_, SIGKILL);
            (void)waitpid(pid_, nullptr, 0);
        }
    }

    int error() const { return error_; }  // errno if the helper could not be started; otherwise 0

    // Reads the helper's output until the helper closes stdout. Returns false if the deadline
    // passes first.
    bool read_all(std::string& text, steady_clock::time_point deadline) const {
        std::array<char, 4096> piece{};
        while (text.size() <= answer_bytes_max) {
            const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
                deadline - steady_clock::now());
            pollfd wanted{output_, POLLIN, 0};
            const int ready =
                left.count() <= 0 ? 0 : poll(&wanted, 1, static_cast<int>(left.count()));
            if (ready == 0) {
                return false;
            }
            const auto count = ready < 0 ? -1 : read(output_, piece.data(), piece.size());
            if (count > 0) {
                text.append(piece.data(), static_cast<std::size_t>(count));
            } else if (count == 0 || errno != EINTR) {
                return true;
            }
        }
        return true;
    }

  private:
    pid_t pid_ = 0;
    int output_ = -1;
    int error_ = 0;
};

std::string cib_text(const control::cib_status& cib) {
    if (!cib.connected) {
        return fmt::format("  CIB {}: {}\n", in_colour(colour::bad, "not connected"), cib.error);
    }
    auto text = fmt::format("  CIB connected, version {}, {}, {}\n", cib.version,
                            cib.quorate ? "quorate" : in_colour(colour::bad, "NO QUORUM"),
                            cib.dc.empty() ? in_colour(colour::bad, "no DC") : "DC " + cib.dc);
    std::vector<std::string> nodes;
    for (const auto& node : cib.nodes) {
        nodes.push_back(node.name + " " +
                        state_text(node.online   ? "online"
                                   : node.member ? "member, not online"
                                                 : "OFFLINE",
                                   node.online, 0));
    }
    text += fmt::format("  nodes: {}\n",
                        nodes.empty() ? "none" : fmt::format("{}", fmt::join(nodes, ", ")));
    for (const auto& [name, value] : cib.options) {
        text += fmt::format("  {} = {}\n", name, value);
    }
    return text;
}

std::string fencing_text(const control::fencing_status& fencing) {
    if (!fencing.connected) {
        return fmt::format("  fencer {}: {}\n", in_colour(colour::bad, "not connected"),
                           fencing.error);
    }
    if (fencing.history.empty()) {
        return "  no node has been fenced\n";
    }
    std::string text = "  fencing history, newest first:\n";
    for (const auto& each : fencing.history) {
        const std::time_t at = each.completed_at_s.value_or(0);
        std::tm local{};
        (void)localtime_r(&at, &local);
        text += fmt::format("    {}  {} of {}{}: {}{}, requested by {} on {}\n",
                            at == 0 ? std::string("not yet done      ")
                                    : fmt::format("{:%Y-%m-%d %H:%M:%S}", local),
                            each.action, each.target, each.by.empty() ? "" : " by " + each.by,
                            state_text(each.state, each.state == "completed", 0),
                            each.reason.empty() ? "" : " (" + each.reason + ")", each.client,
                            each.origin);
    }
    return text;
}

}  // namespace

std::string default_pacemaker_helper() {
    namespace fs = std::filesystem;
    const fs::path helper = DISKHB_LIBEXEC_DIR "/pacemaker-state";  // may be absolute
    std::error_code ignored;
    const auto own =
        fs::read_symlink("/proc/self/exe", ignored).parent_path().parent_path() / helper;
    return fs::exists(own, ignored) ? own : "/usr" / helper;
}

control::pacemaker_status ask_pacemaker(const std::string& helper,
                                        std::chrono::milliseconds timeout) {
    const helper_process process(helper);
    if (process.error() == ENOENT) {
        return failed(helper + " does not exist: install diskhb-resource-agents");
    }
    if (process.error() != 0) {
        return failed(fmt::format("{}: {}", helper, std::strerror(process.error())));
    }
    std::string text;
    if (!process.read_all(text, steady_clock::now() + timeout)) {
        return failed(
            fmt::format("Pacemaker did not respond within {} s",
                        std::chrono::duration_cast<std::chrono::seconds>(timeout).count()));
    }
    control::pacemaker_status status;
    if (!control::read_json(control::json::parse(text, nullptr, false), status)) {
        return failed(helper + " returned no valid response");
    }
    status.error = "";
    return status;
}

std::string pacemaker_text(const control::pacemaker_status& answer) {
    const auto status = read_status<control::pacemaker_status>(control::as_json(answer));
    if (!status.error.value_or("").empty()) {
        return fmt::format("\nPacemaker: {}\n", in_colour(colour::bad, *status.error));
    }
    const auto daemon = status.pacemakerd.value_or(control::pacemakerd_status());
    // Only these errors mean that pacemakerd is not running. After any other error, it may still be
    // running.
    const bool is_down =
        daemon.error == std::strerror(ECONNREFUSED) || daemon.error == std::strerror(ENOTCONN);
    auto text = fmt::format(
        "\n{} {}{}\n", in_colour(colour::bold, "Pacemaker"),
        daemon.state.empty()
            ? in_colour(colour::bad, is_down ? "not running" : "(not known)") + ": " + daemon.error
            : state_text(daemon.state, daemon.state == "running", 0),
        daemon.last_good_ago_s
            ? fmt::format(", all daemons healthy {} s ago", *daemon.last_good_ago_s)
            : "");
    // Without pacemakerd, the other queries only report that they cannot connect, so leave them
    // out.
    if (!daemon.state.empty()) {
        text += cib_text(status.cib.value_or(control::cib_status())) +
                fencing_text(status.fencing.value_or(control::fencing_status()));
    }
    return text;
}

}  // namespace diskhb::cli
