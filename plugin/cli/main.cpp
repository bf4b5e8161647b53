// SPDX-License-Identifier: BSD-3-Clause
// The diskhb command: manages volumes, and queries the daemons.
#include <fmt/core.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "diskhb/error.hpp"
#include "plugin/cli/common/help_format.hpp"
#include "plugin/cli/common/verbs.hpp"

namespace {

// Prints the help or the version if the user asked for it, otherwise the error as one line on
// stderr.
int report_usage(const CLI::App& app, const CLI::ParseError& problem) {
    if (problem.get_exit_code() == 0) {
        return app.exit(problem);
    }
    std::string name = app.get_name();
    for (auto chosen = app.get_subcommands(); !chosen.empty();
         chosen = chosen.front()->get_subcommands()) {
        name += " " + chosen.front()->get_name();
    }
    fmt::print(stderr, "diskhb: {} (see {} --help)\n", problem.what(), name);
    return diskhb::exit_usage;
}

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
    CLI::App app("Manage diskhb: a Corosync link and a quorum device on shared block volumes.",
                 "diskhb");
    app.formatter(std::make_shared<diskhb::cli::help_format>());
    app.set_version_flag("--version", "diskhb " DISKHB_VERSION);
    app.require_subcommand(0, 1);
    const auto verbs = diskhb::cli::add_verbs(app);
    try {
        app.parse(argc, argv);
        for (const auto& each : verbs) {
            if (each.command->parsed()) {
                return after_output(each.run());
            }
        }
        throw CLI::RequiredError("a command");
    } catch (const CLI::ParseError& problem) {
        return report_usage(app, problem);
    } catch (const diskhb::setup_error& problem) {
        fmt::print(stderr, "diskhb: {}\n", problem.what());
        return problem.exit_code();
    } catch (const std::exception& problem) {
        fmt::print(stderr, "diskhb: {}\n", problem.what());
        return diskhb::exit_failed;
    }
}
