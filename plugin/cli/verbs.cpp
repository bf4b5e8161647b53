// SPDX-License-Identifier: BSD-3-Clause
// The verbs of the diskhb command, in the order of --help.
#include "plugin/cli/verbs.hpp"

#include "plugin/status/commands/check_verb.hpp"
#include "plugin/status/commands/history_verb.hpp"

namespace diskhb::cli {

std::vector<verb> add_verbs(CLI::App& app) {
    std::vector<verb> all;
    const auto add_group = [&](const char* title,
                               std::initializer_list<verb (*)(CLI::App&)> group) {
        for (const auto add : group) {
            all.emplace_back(add(app)).command->group(title);
        }
    };
    // The bash completion takes the verbs from all lines after the first title.
    add_group("Subcommands", {add_setup, add_status, status::add_history, status::add_check,
                              add_drill, add_report, add_metrics});
    add_group("To look closer", {add_top, add_watch, add_ping, add_verdict});
    add_group("For volumes", {add_maintenance, add_measure, add_format, add_info, add_slot,
                              add_dump, add_capture});
    add_group("For the quorum device, and for two sites", {add_quorum, add_copy});
    app.footer(
        "Example:\n"
        "    diskhb setup --volume /dev/disk/by-id/LUN           # prints the plan\n"
        "    diskhb setup --volume /dev/disk/by-id/LUN --apply   # formats the LUN\n"
        "    diskhb drill                                        # tests the ring\n"
        "    diskhb status");
    return all;
}

}  // namespace diskhb::cli
