// SPDX-License-Identifier: BSD-3-Clause
// diskhb dump: prints the last blocks of each node on a volume, whether or not daemons are running.
#include <fmt/format.h>

#include <algorithm>

#include "plugin/cli/common/verbs.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/slot_report.hpp"
#include "plugin/volume/volume_access.hpp"
#include "plugin/volume/volume_text.hpp"

namespace diskhb::cli {
namespace {

// Maximum number of batches listed per node in text output without --node; JSON output contains all
// batches.
constexpr std::size_t batches_shown = 4;

struct dump_command {
    std::string path;
    unsigned node = 0;  // 0: all
    bool json = false;
};

std::vector<slot_report> gather(const dump_command& command, const device::opened_volume& volume) {
    const auto& geometry = volume.superblock.geometry;
    volume_io tables(command.path, *volume.device, geometry.table_bytes());
    volume_io rings(command.path, *volume.device, geometry.log_bytes);
    // Read the table once, then the logs that it refers to.
    const auto table = tables.read(geometry.table_offset(), geometry.table_bytes());
    format::slot_map slots(geometry.slots);
    slots.note_table(table, format::block_kind::table, geometry, volume.superblock.volume_uuid);
    if (command.node != 0 && slots.slot_of(command.node) == format::no_slot) {
        throw setup_error(
            exit_usage,
            fmt::format("--node {}: {} has no slot for this node; see 'diskhb slot list'",
                        command.node, command.path));
    }
    std::vector<slot_report> reports;
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        if (command.node != 0 && command.node != slots.node_of(slot)) {
            continue;
        }
        const auto block =
            table.subspan(std::size_t{slot} * geometry.block_bytes, geometry.block_bytes);
        auto report = report_table(block, volume.superblock, slot);
        report.slots = slots;
        if (!report.table_error && report.header.head != report.header.tail) {
            report_ring(report, rings.read(geometry.log_offset(slot), geometry.log_bytes),
                        volume.superblock);
        }
        reports.push_back(std::move(report));
    }
    return reports;
}

void print_acknowledgements(const slot_report& report) {
    for (format::slot_index peer = 0; peer < report.acknowledgements.size(); ++peer) {
        const auto& each = report.acknowledgements[peer];
        if (each.incarnation != 0) {
            fmt::print(
                "    has read node {:<3}  incarnation {}  frames before {}  messages before {}  "
                "beat {}\n",
                report.slots.node_of(peer), incarnation_text(each.incarnation), each.read_sequence,
                each.message_sequence, each.beat);
        }
    }
}

void print_batches(const slot_report& report, bool all) {
    const std::size_t count = report.batches.size();
    const std::size_t hidden = all ? 0 : count - std::min(count, batches_shown);
    if (hidden > 0) {
        fmt::print("    {} earlier batches (--node {} lists them)\n", hidden,
                   report.slots.node_of(report.slot));
    }
    for (std::size_t index = hidden; index < count; ++index) {
        const auto& each = report.batches[index];
        const std::string what = each.frames == 0
                                     ? std::string("padding")
                                     : fmt::format("frames {} .. {}", each.first_sequence,
                                                   each.first_sequence + each.frames - 1);
        fmt::print("    batch at {:<12}  {:>8}  {}\n", each.position, size_text(each.length_bytes),
                   what);
    }
    for (const auto& [kind, blocks] : report.invalid) {
        fmt::print("    {}\n", in_colour(colour::bad, fmt::format("{} blocks {}", blocks, kind)));
    }
}

void print_slot(const slot_report& report, bool all) {
    const auto& header = report.header;
    if (report.table_error) {
        const auto state = block_state_text(report.table_error);
        fmt::print("node {:<3}  {}\n", report.slots.node_of(report.slot),
                   report.table_error == errc::empty_block ? std::string("never seen")
                                                           : in_colour(colour::bad, state));
        return;
    }
    if (header.incarnation == format::reservation_incarnation) {
        fmt::print("node {:<3}  reserved, never seen\n", header.node_id);
        return;
    }
    const bool running = header.state == format::node_state::running;
    fmt::print("node {:<3}  {}  incarnation {}  beat {}\n", report.slots.node_of(report.slot),
               in_colour(running ? colour::good : colour::bold, node_state_text(header.state)),
               incarnation_text(header.incarnation), header.sequence);
    fmt::print("    {}\n", statement_text(header.statement));
    if (report.unknown_records > 0) {
        fmt::print("    {} records of types unknown to this version of diskhb\n",
                   report.unknown_records);
    }
    fmt::print(
        "    log from {} to {}, frames {} to {}, followed by {} frames stored in the table block\n",
        header.tail, header.head, header.tail_sequence, header.head_sequence,
        report.inline_frames.size());
    print_acknowledgements(report);
    for (const auto& each : report.inline_frames) {
        fmt::print("    frame in the table block: {} to {}, {} B\n", frame_kind_text(each.kind),
                   destination_text(each.destination, report.slots), each.length_bytes);
    }
    print_batches(report, all);
}

void print_text(const dump_command& command, const std::vector<slot_report>& reports) {
    std::size_t never_seen = 0;
    for (const auto& each : reports) {
        const bool is_empty = each.table_error == errc::empty_block;
        if (command.node == 0 && is_empty) {
            ++never_seen;
        } else {
            print_slot(each, command.node != 0);
        }
    }
    if (never_seen > 0) {
        fmt::print("{} slots never used\n", never_seen);
    }
}

int run_dump(const dump_command& command) {
    const auto volume = open_for_reading(command.path);
    const auto reports = gather(command, volume);
    if (command.json) {
        control::dump_output output;
        output.volume = printable(command.path);
        static_cast<control::superblock_output&>(output) = cli::output_of(volume.superblock);
        for (const auto& each : reports) {
            output.nodes.push_back(cli::output_of(each));
        }
        print_output(output);
    } else {
        print_text(command, reports);
    }
    return exit_ok;
}

}  // namespace

verb add_dump(CLI::App& app) {
    auto options = std::make_shared<dump_command>();
    CLI::App* const command = app.add_subcommand(
        "dump", "Show the last blocks of each node on the volume; needs no daemon");
    command->add_option("VOLUME", options->path, "a block device or a file")->required();
    command
        ->add_option("--node", options->node,
                     "only the node with this id, with all batches in its log")
        ->check(above_zero);
    command->add_flag("--json", options->json, "print JSON");
    return {command, [options] { return run_dump(*options); }};
}

}  // namespace diskhb::cli
