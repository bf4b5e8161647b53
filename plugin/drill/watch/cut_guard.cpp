// SPDX-License-Identifier: BSD-3-Clause
// The guard process for a network cut.
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstring>
#include <optional>

#include "base/content_of.hpp"
#include "base/owned_fd.hpp"
#include "base/write_all.hpp"
#include "plugin/drill/watch/network_cut.hpp"
#include "plugin/host/child_process.hpp"

namespace diskhb::drill {

namespace {

using steady = std::chrono::steady_clock;
constexpr std::chrono::milliseconds remove_again{200};
constexpr std::chrono::milliseconds look_again{2};
constexpr std::chrono::seconds nft_timeout{3};
// An nft script that removes the table. It adds the table first, so that it succeeds even if the
// table did not exist.
constexpr const char* remove_script =
    "add table inet diskhb_drill\ndelete table inet diskhb_drill\n";

// Runs a script with `nft -f`. Returns nft's error output, or an empty string on success. Kills
// nft if it takes too long. Unlike run_one(), this needs no other program, and waits until nft is
// gone: a late nft could cut the network after it was restored.
std::string run_nft(const std::string& script) {
    const owned_fd input(memfd_create("script", MFD_CLOEXEC));
    const owned_fd errors(memfd_create("errors", MFD_CLOEXEC));
    const bool is_ready =
        input && errors && write_all(input.get(), script) && lseek(input.get(), 0, SEEK_SET) == 0;
    const pid_t pid =
        is_ready ? daemon::spawn({nft_program(), "-f", "-"}, {input.get(), -1, errors.get()}) : -1;
    if (pid < 0) {
        return fmt::format("nft cannot be started: {}", std::strerror(errno));
    }
    int status = -1;
    for (const auto end = steady::now() + nft_timeout; waitpid(pid, &status, WNOHANG) == 0;) {
        if (steady::now() > end) {
            (void)kill(-pid, SIGKILL);
            (void)waitpid(pid, nullptr, 0);
            return "nft did not finish";
        }
        poll(nullptr, 0, static_cast<int>(look_again.count()));
    }
    const auto said = content_of(fmt::format("/proc/self/fd/{}", errors.get()));
    const auto line = said.substr(0, said.find('\n'));
    return status == 0 ? "" : line.empty() ? "nft failed" : line;
}

// Waits until the other end of stdin is closed, a signal arrives, or `end` is reached.
void wait_for_the_end(int signals, steady::time_point end) {
    std::array<pollfd, 2> waits{{{STDIN_FILENO, POLLIN, 0}, {signals, POLLIN, 0}}};
    for (auto now = steady::now(); now < end; now = steady::now()) {
        const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - now);
        if (poll(waits.data(), waits.size(), static_cast<int>(left.count())) > 0) {
            return;
        }
    }
}

std::optional<unsigned> number(const std::string& text) {
    unsigned value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(value)
                                                                    : std::nullopt;
}

// Blocks the signals that would terminate the guard, and returns a signalfd that reports them.
// SIGKILL cannot be blocked: if it kills the guard, the kernel restores the network when the
// timeout expires.
int block_signals() {
    std::signal(SIGPIPE, SIG_IGN);
    sigset_t ends;
    sigemptyset(&ends);
    for (const int each : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) {
        sigaddset(&ends, each);
    }
    sigprocmask(SIG_BLOCK, &ends, nullptr);
    return signalfd(-1, &ends, SFD_CLOEXEC);
}

}  // namespace

std::string nft_program() {
    for (const char* const path : {"/usr/sbin/nft", "/sbin/nft", "/usr/bin/nft"}) {
        if (access(path, X_OK) == 0) {
            return path;
        }
    }
    return {};
}

int cut_guard_main(const std::vector<std::string>& arguments) {
    const auto hold_ms = arguments.empty() ? std::nullopt : number(arguments[0]);
    if (!hold_ms || *hold_ms > hold_max.count() || arguments.size() % 3 == 0 ||
        arguments.size() < 4) {
        write_all(STDOUT_FILENO, "no path to cut\n");
        return exit_usage;
    }
    std::vector<knet_path> paths;
    for (std::size_t i = 1; i + 2 < arguments.size(); i += 3) {
        const auto port = number(arguments[i + 2]);
        paths.push_back(
            {arguments[i], arguments[i + 1], static_cast<std::uint16_t>(port.value_or(0))});
    }
    const unsigned spared = arguments.size() % 3 == 2 ? number(arguments.back()).value_or(0) : 0;
    const int signals = block_signals();
    const std::chrono::milliseconds hold(*hold_ms);
    const auto began = steady::now();
    const auto end = began + hold;
    if (const auto problem = run_nft(cut_script(paths, hold, spared)); !problem.empty()) {
        // If nft was killed because it took too long, it may already have created the table.
        (void)run_nft(remove_script);
        write_all(STDOUT_FILENO, problem + "\n");
        return exit_failed;
    }
    write_all(STDOUT_FILENO,
              fmt::format("cut {}\n", std::chrono::nanoseconds(began.time_since_epoch()).count()));
    wait_for_the_end(signals, end);
    // A link that stays up does not show an early end.
    if (spared != 0 && !run_nft("delete table inet diskhb_drill\n").empty()) {
        write_all(STDOUT_FILENO, "gone\n");
    }
    // At `end`, the kernel removes the addresses from the table, even if nft still fails.
    while (!run_nft(remove_script).empty() && steady::now() < end + nft_timeout) {
        poll(nullptr, 0, static_cast<int>(remove_again.count()));
    }
    write_all(STDOUT_FILENO, "back\n");
    return exit_ok;
}

}  // namespace diskhb::drill
