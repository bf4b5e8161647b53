// SPDX-License-Identifier: BSD-3-Clause
// diskhb dump: prints the last blocks of each node on a volume, whether or not daemons are running.
#include <fmt/format.h>

#include <algorithm>

#include "plugin/command/verb.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/tools/slot_report.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

// Maximum number of batches listed per node in text output without --node; JSON output contains all
// batches.
constexpr std::size_t batches_shown = 4;

struct dump_command {
    std::string path;
    unsigned node = 0;  // 0: all
    std::string key;
    bool json = false;
};

std::vector<slot_report> gather(const dump_command& command, const device::opened_volume& volume) {
    const auto& geometry = volume.superblock.geometry;
    volume_io tables(command.path, *volume.device, geometry.table_bytes());
    volume_io rings(command.path, *volume.device, geometry.log_bytes);
    // Read the table once, then the logs that it refers to.
    const auto table = tables.read(geometry.table_offset(), geometry.table_bytes());
    format::slot_map slots(geometry.slots);
    slots.note_table(table, format::block_kind::table, geometry, format::sealer(volume.superblock));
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
        const auto read_log = [&] {
            return rings.read(geometry.log_offset(slot), geometry.log_bytes);
        };
        reports.push_back(report_slot(block, read_log, volume.superblock, slot, slots));
    }
    return reports;
}

void print_batches(std::uint32_t node_id, const control::dumped_block& block, bool all) {
    const std::size_t count = block.batches.size();
    const std::size_t hidden = all ? 0 : count - std::min(count, batches_shown);
    if (hidden > 0) {
        fmt::print("    {} earlier batches (--node {} lists them)\n", hidden, node_id);
    }
    for (const auto& each : std::span(block.batches).subspan(hidden)) {
        const auto last = each.first_sequence + each.frames - 1;
        fmt::print("    batch at {:<12}  {:>8}  {}\n", each.position, size_text(each.length_bytes),
                   each.frames == 0 ? "padding"
                                    : fmt::format("frames {} .. {}", each.first_sequence, last));
    }
    for (const auto& [kind, blocks] : block.invalid) {
        fmt::print("    {}\n", in_colour(colour::bad, fmt::format("{} blocks {}", blocks, kind)));
    }
}

void print_slot(const slot_report& report, bool all) {
    const auto& header = report.header;
    if (report.table_error || header.incarnation == format::reservation_incarnation) {
        fmt::print("{}", no_block_line(report.table_error ? report.output.node : header.node_id,
                                       report.table_error));
        return;
    }
    const auto& block = *report.output.content;
    const bool running = header.state == format::node_state::running;
    fmt::print("node {:<3}  {}  incarnation {}  beat {}\n{}", report.output.node,
               in_colour(running ? colour::good : colour::bold, block.state), block.incarnation,
               block.beat, statement_lines(header.statement, block.unknown_records));
    fmt::print(
        "    log from {} to {}, frames {} to {}, followed by {} frames stored in the table block\n",
        block.tail, block.head, block.tail_sequence, block.head_sequence,
        block.inline_frames.size());
    for (const auto& each : block.acknowledgements) {
        fmt::print(
            "    has read node {:<3}  incarnation {}  frames before {}  messages before {}  "
            "beat {}\n",
            each.node, each.incarnation, each.read_sequence, each.message_sequence, each.beat);
    }
    for (const auto& each : block.inline_frames) {
        fmt::print("    frame in the table block: {} to {}, {} B\n", each.kind, each.destination,
                   each.length_bytes);
    }
    print_batches(report.output.node, block, all);
}

int run_dump(const dump_command& command) {
    auto volume = open_for_reading(command.path);
    // Without the key, the envelopes still tell which blocks are torn.
    const auto locked = try_key(command.path, volume.superblock, optional_key(command.key));
    control::dump_output output{
        {{}, printable(command.path)}, cli::output_of(volume.superblock), {}};
    std::size_t never_seen = 0;
    for (const auto& each : gather(command, volume)) {
        if (command.json) {
            output.nodes.push_back(each.output);
        } else if (command.node == 0 && each.table_error == errc::empty_block) {
            ++never_seen;
        } else {
            print_slot(each, command.node != 0);
        }
    }
    if (command.json) {
        print_output(output);
    }
    fmt::print("{}", unused_slots_line(never_seen));
    if (locked) {
        throw setup_error(*locked);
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
    add_key_option(*command, options->key);
    command->add_flag("--json", options->json, "print JSON");
    return {command, [options] { return run_dump(*options); }};
}

}  // namespace diskhb::cli
