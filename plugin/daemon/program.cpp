// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/program.hpp"

#include <fmt/core.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <exception>

#include "diskhb/error.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::daemon {

namespace {

// Prints a fatal error. Without a level prefix, the journal would record a line from
// stderr as informational.
void print_error(const std::string& name, const char* text) {
    const bool journal = is_journal(STDERR_FILENO);
    fmt::print(stderr, "{}{}: {}\n", journal ? SD_ERR : "", name, text);
}

}  // namespace

int run_program(int argc, char** argv, const std::string& name, const std::string& description,
                const std::function<int(const program_options&)>& run) {
    program_options chosen{config_path_default};
    CLI::App app(description, name);
    app.set_version_flag("--version", name + " " DISKHB_VERSION);
    app.add_option("--config", chosen.config, "see diskhb.toml(5)")->capture_default_str();
    app.add_flag("--check", chosen.check, "check and print the configuration, and exit");
    try {
        app.parse(argc, argv);
        use_small_stacks();
        const int exit_code = run(chosen);
        if (this_process_phase() == process_phase::entering_maintenance) {
            execute_again(argv);
        }
        return exit_code;
    } catch (const CLI::ParseError& problem) {
        if (problem.get_exit_code() == 0) {
            return app.exit(problem);
        }
        fmt::print(stderr, "{}: {} (see {} --help)\n", name, problem.what(), name);
        return exit_usage;
    } catch (const setup_error& problem) {
        print_error(name, problem.what());
        return problem.exit_code();
    } catch (const std::exception& problem) {
        print_error(name, problem.what());
        return exit_failed;
    }
}

}  // namespace diskhb::daemon
