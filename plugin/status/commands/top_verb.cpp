// SPDX-License-Identifier: BSD-3-Clause
// diskhb top: a live view of rings, nodes, rates and latencies.
#include <fmt/format.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "diskhb/error.hpp"
#include "plugin/command/daemon_sockets.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/status/commands/top.hpp"
#include "plugin/text/interrupt.hpp"
#include "plugin/text/table.hpp"

namespace diskhb::cli {
namespace {

using std::chrono::steady_clock;

struct top_command {
    daemon_sockets sockets;
    double interval_s = 1;
    unsigned count = 0;
};

// Uses the alternate screen of the terminal, and reads keys without Enter. Restores the terminal at
// the end. A single screen is printed like any other output, so that it stays visible.
class screen {
  public:
    explicit screen(bool is_single) : is_live_(!is_single && isatty(STDOUT_FILENO) == 1) {
        has_keys_ = is_live_ && tcgetattr(STDIN_FILENO, &saved_) == 0;
        if (has_keys_) {
            termios raw = saved_;
            raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
            (void)tcsetattr(STDIN_FILENO, TCSANOW, &raw);
        }
        if (is_live_) {
            fmt::print("\x1b[?1049h\x1b[?25l");
        }
    }
    ~screen() {
        if (is_live_) {
            fmt::print("\x1b[?25h\x1b[?1049l");
            std::fflush(stdout);
        }
        if (has_keys_) {
            (void)tcsetattr(STDIN_FILENO, TCSANOW, &saved_);
        }
    }
    screen(const screen&) = delete;
    screen& operator=(const screen&) = delete;

    // On a terminal, replaces the previous screen; otherwise, prints the new screen after the
    // previous one. Returns false if the output cannot be written, for example because the reader
    // has closed the pipe.
    bool draw(const std::string& picture) const {
        if (is_live_) {
            // The cursor needs the last line. A hidden line may have ended a colour.
            const auto height = std::max<std::size_t>(terminal_height(), 1) - 1;
            fmt::print("\x1b[H\x1b[2J{}\x1b[0m", first_lines(picture, height));
        } else {
            fmt::print("{}", picture);
        }
        return std::fflush(stdout) == 0;
    }
    // Waits for `time`. Returns true if the user quits in the meantime.
    bool wait(std::chrono::milliseconds time) const {
        pollfd keys{STDIN_FILENO, POLLIN, 0};
        const int ready = poll(&keys, has_keys_ ? 1 : 0, static_cast<int>(time.count()));
        char key = 0;
        return interrupted || (ready == 1 && (read(STDIN_FILENO, &key, 1) != 1 || key == 'q'));
    }

  private:
    bool is_live_;
    bool has_keys_ = false;
    termios saved_{};
};

// Queries diskhbd and diskhb-quorumd, and measures the time since the previous query.
void ask(const daemon_sockets& sockets, steady_clock::time_point& last, top_facts& input) {
    input.before = std::move(input.now);
    auto answer =
        ask_status_if_any<control::ring_daemon_status>(sockets.ring, repeated_status_timeout);
    input.now = std::move(answer.status);
    input.problem = std::move(answer.problem);
    input.quorum =
        ask_status_if_any<control::quorum_daemon_status>(sockets.quorum, repeated_status_timeout)
            .status;
    const auto now = steady_clock::now();
    input.seconds = std::chrono::duration<double>(now - last).count();
    last = now;
}

int run_top(const top_command& command) {
    catch_signals({SIGINT, SIGTERM});
    const std::chrono::milliseconds interval(static_cast<int>(command.interval_s * 1000));
    top_facts input;
    auto last = steady_clock::now();
    const screen shown(command.count == 1);
    if (command.count == 1) {
        // Rates are computed from two replies, so query the daemons once before the only screen.
        ask(command.sockets, last, input);
        if (input.now && shown.wait(interval)) {
            return exit_ok;
        }
    }
    for (unsigned drawn = 0; !interrupted; ++drawn) {
        if (drawn != 0 && (drawn == command.count || shown.wait(interval))) {
            break;
        }
        ask(command.sockets, last, input);
        input.width = terminal_width();
        if (!shown.draw(top_picture(input))) {
            break;
        }
    }
    return !input.now ? exit_no_daemon : exit_ok;
}

}  // namespace

verb add_top(CLI::App& app) {
    auto options = std::make_shared<top_command>();
    CLI::App* const command = app.add_subcommand(
        "top", "Live view of rings, nodes, rates and latencies; press q to quit");
    add_socket_options(*command, options->sockets);
    command->add_option("-i,--interval", options->interval_s, "seconds between updates")
        ->check(CLI::Range(0.1, 3600.0))
        ->capture_default_str();
    command->add_option("-c,--count", options->count, "stop after COUNT updates; default: never");
    return {command, [options] { return run_top(*options); }};
}

}  // namespace diskhb::cli
