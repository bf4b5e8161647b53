// SPDX-License-Identifier: BSD-3-Clause
// The diskhb command: manages volumes, and queries the daemons.
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "diskhb/error.hpp"
#include "plugin/cli/help_format.hpp"
#include "plugin/cli/verbs.hpp"
#include "plugin/daemon/program.hpp"

namespace {

// Returns `exit_code`, or an error if not all output could be written, for example to a full disk.
int after_output(int exit_code) {
    if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) {
        return exit_code;
    }
    fmt::print(stderr, "diskhb: the output is incomplete: {}\n", std::strerror(errno));
    return exit_code == diskhb::exit_ok ? diskhb::exit_failed : exit_code;
}

}  // namespace

int main(int argc, char** argv) {
    CLI::App app("A disk heartbeat for Corosync: a second link through a shared block volume.",
                 "diskhb");
    app.formatter(std::make_shared<diskhb::cli::help_format>());
    app.require_subcommand(0, 1);
    const auto verbs = diskhb::cli::add_verbs(app);
    // "help VERB" is "VERB --help".
    std::string help = "--help";
    if (argc > 1 && std::strcmp(argv[1], "help") == 0) {
        *std::rotate(argv + 1, argv + 2, argv + argc) = help.data();
    }
    return diskhb::daemon::run_app(app, argc, argv, [&] {
        for (const auto& each : verbs) {
            if (each.command->parsed()) {
                return after_output(each.run());
            }
        }
        fmt::print("{}", app.help());
        (void)std::fflush(stdout);
        throw CLI::RequiredError("a command");
    });
}
