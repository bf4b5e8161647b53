// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/program.hpp"

#include <fmt/core.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cmath>
#include <sstream>

#include "base/printable.hpp"
#include "diskhb/error.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/config/suggestion.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/daemon/process.hpp"

namespace diskhb::daemon {

namespace {

// Prints a fatal error. Without a level prefix, the journal would record a line from
// stderr as informational.
int fail(const CLI::App& app, const std::string& text, int exit_code) {
    const auto line = fmt::format("{}{}: {}\n", is_journal(STDERR_FILENO) ? SD_ERR : "",
                                  app.get_name(), printable(text));
    (void)std::fputs(line.c_str(), stderr);  // fmt::print would throw on a full disk
    return exit_code;
}

std::string usage_text(const CLI::App& app, const CLI::ParseError& problem) {
    std::string name = app.get_name();
    const auto* chosen = &app;
    while (!chosen->get_subcommands().empty()) {
        chosen = chosen->get_subcommands().front();
        name += " " + chosen->get_name();
    }
    std::vector<std::string> known;
    for (const auto* verb : chosen->get_subcommands({})) {
        known.push_back(verb->get_name());
    }
    for (const auto* option : chosen->get_options()) {
        known.push_back(option->get_name());
    }
    const auto extras = app.remaining(/*recurse=*/true);
    const auto typed = extras.empty() ? "" : extras[0].substr(0, extras[0].find('='));
    return fmt::format("{}{} (see {} --help)", problem.what(), config::suggestion(typed, known),
                       name);
}

// "nan" is within each range of CLI11.
void refuse_nan(CLI::App& app) {
    for (auto* option : app.get_options()) {
        if (option->get_type_name().starts_with("FLOAT")) {
            option->check([](const std::string& text) {
                return std::isnan(std::strtod(text.c_str(), nullptr))
                           ? "must be a number, not " + text
                           : "";
            });
        }
    }
    for (auto* verb : app.get_subcommands({})) {
        refuse_nan(*verb);
    }
}

}  // namespace

int run_app(CLI::App& app, int argc, char** argv, const std::function<int()>& run) {
    app.set_version_flag("--version", app.get_name() + " " DISKHB_VERSION);
    refuse_nan(app);
    try {
        app.parse(argc, argv);
        return run();
    } catch (const CLI::ParseError& problem) {
        // --help and --version are no errors.
        return problem.get_exit_code() == 0 ? app.exit(problem)
                                            : fail(app, usage_text(app, problem), exit_usage);
    } catch (const setup_error& problem) {
        return fail(
            app,
            problem.exit_code() == exit_config ? for_this_host(problem.what()) : problem.what(),
            problem.exit_code());
    } catch (const std::exception& problem) {
        return fail(app, problem.what(), exit_failed);
    }
}

int run_program(int argc, char** argv, const std::string& name, const std::string& description,
                const std::function<int(const program_options&)>& run) {
    program_options chosen{config_path_default};
    CLI::App app(description, name);
    app.add_option("--config", chosen.config, "see diskhb.toml(5)")->capture_default_str();
    app.add_flag("--check", chosen.check, "check and print the configuration, and exit");
    return run_app(app, argc, argv, [&] {
        use_small_stacks();
        const int exit_code = run(chosen);
        if (this_process_phase() == process_phase::entering_maintenance) {
            execute_again(argv);
        }
        return exit_code;
    });
}

void print_safely(const std::string& lines) {
    std::istringstream input(lines);
    for (std::string line; std::getline(input, line);) {
        fmt::print("{}\n", printable(line));
    }
}

}  // namespace diskhb::daemon
