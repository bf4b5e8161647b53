// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum dump: prints the quorum table of each volume, whether or not daemons are running.
#include <fmt/format.h>

#include <memory>

#include "plugin/cli/quorum/quorum_commands.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/quorum_report.hpp"
#include "plugin/volume/volume_access.hpp"
#include "plugin/volume/volume_text.hpp"

namespace diskhb::cli {
namespace {

struct quorum_dump_command {
    std::vector<std::string> paths;
    bool json = false;
};

struct quorum_volume_report {
    std::string path;
    std::string error;  // if empty, the fields below are valid
    int exit_code = exit_ok;
    format::superblock content;
    std::vector<quorum_slot_report> slots;
};

// Reads the quorum table of a volume once. Returns errors instead of throwing, so that the other
// volumes are still printed.
quorum_volume_report look_at_volume(const std::string& path) {
    quorum_volume_report report;
    report.path = path;
    try {
        const auto volume = open_for_reading(path);
        report.content = volume.superblock;
        report.slots = read_quorum_table(path, volume);
    } catch (const setup_error& problem) {
        report.error = problem.what();
        report.exit_code = problem.exit_code();
    }
    return report;
}

control::dumped_quorum_volume output_of(const quorum_volume_report& report) {
    control::dumped_quorum_volume output{printable(report.path), {}, {}};
    if (!report.error.empty()) {
        output.error = printable(report.error);
        return output;
    }
    auto& table =
        output.table.emplace(control::dumped_quorum_table{cli::output_of(report.content), {}});
    for (const auto& each : report.slots) {
        table.nodes.push_back(cli::output_of(each));
    }
    return output;
}

void print_text(const quorum_volume_report& report) {
    fmt::print("volume {} of cluster {}\n", printable(report.path),
               in_colour(colour::bold, printable(report.content.cluster_name)));
    std::size_t never_seen = 0;
    for (const auto& each : report.slots) {
        if (each.error == errc::empty_block) {
            ++never_seen;
            continue;
        }
        for (const auto& line : to_lines(each)) {
            fmt::print("{}\n", line);
        }
    }
    if (never_seen > 0) {
        fmt::print("{} slots never used\n", never_seen);
    }
}

int run_quorum_dump(const quorum_dump_command& command) {
    int exit_code = exit_ok;
    control::quorum_dump_output output;
    for (const auto& path : command.paths) {
        const auto report = look_at_volume(path);
        exit_code = exit_code == exit_ok ? report.exit_code : exit_code;
        if (command.json) {
            output.volumes.push_back(output_of(report));
        } else if (report.error.empty()) {
            print_text(report);
        }
        if (!report.error.empty()) {
            fmt::print(stderr, "diskhb: {}\n", printable(report.error));
        }
    }
    if (command.json) {
        print_output(output);
    }
    return exit_code;
}

}  // namespace

verb add_quorum_dump(CLI::App& quorum) {
    auto options = std::make_shared<quorum_dump_command>();
    CLI::App* const command = quorum.add_subcommand(
        "dump", "Show the last quorum block of each node on the volumes; needs no daemon");
    command->add_option("VOLUME", options->paths, "block devices or files")->required();
    command->add_flag("--json", options->json, "print JSON");
    return {command, [options] { return run_quorum_dump(*options); }};
}

}  // namespace diskhb::cli
