// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum check: reads diskhb.toml, corosync.conf and the volumes, and reports problems.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>

#include "plugin/cli/quorum/quorum_commands.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/facts/quorum_survey.hpp"
#include "plugin/health/quorum_check.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/table.hpp"

namespace diskhb::cli {
namespace {

struct quorum_check_command {
    std::string config = daemon::config_path_default;
    bool json = false;
};

int run_quorum_check(const quorum_check_command& command) {
    const auto input = survey_quorum(read_host_config(command.config));
    const auto diagnostics = check_quorum(input);
    if (command.json) {
        print_output(output_of(input, diagnostics));
    } else {
        fmt::print("{}", folded(to_text(input, diagnostics), terminal_width()));
    }
    return is_safe(diagnostics) ? exit_ok : exit_failed;
}

}  // namespace

verb add_quorum_check(CLI::App& quorum) {
    auto options = std::make_shared<quorum_check_command>();
    CLI::App* const command =
        quorum.add_subcommand("check", "Check diskhb.toml, corosync.conf and the volumes");
    command->add_option("--config", options->config, "the configuration file of diskhb-quorumd")
        ->capture_default_str();
    command->add_flag("--json", options->json, "print JSON");
    return {command, [options] { return run_quorum_check(*options); }};
}

}  // namespace diskhb::cli
