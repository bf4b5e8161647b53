// SPDX-License-Identifier: BSD-3-Clause
// diskhb info: shows the cluster that a volume belongs to, and its layout.
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/owned_fd.hpp"
#include "format/format_1.hpp"
#include "format/program_version.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/tools/device_facts.hpp"
#include "plugin/volume/tools/slot_change.hpp"
#include "plugin/volume/tools/volume_access.hpp"
#include "plugin/volume/tools/volume_text.hpp"

namespace diskhb::cli {
namespace {

struct info_command {
    std::string path;
    bool json = false;
};

std::vector<std::uint32_t> find_written_nodes(const std::string& path, device::block_device& device,
                                              const format::superblock& content) {
    const auto slots = read_volume_slots(path, device, content).both();
    std::vector<std::uint32_t> nodes;
    for (format::slot_index slot = 0; slot < slots.slots(); ++slot) {
        const auto found = slots.owner(slot).content;
        if (found == format::slot_content::written || found == format::slot_content::damaged) {
            nodes.push_back(slots.node_of(slot));
        }
    }
    std::ranges::sort(nodes);
    return nodes;
}

// In format 1, the node with id N has slot N - 1.
std::vector<std::uint32_t> find_nodes_of_format_1(const std::string& path,
                                                  device::block_device& device,
                                                  const format::superblock& content) {
    const auto& geometry = content.geometry;
    volume_io reader(path, device, geometry.block_bytes);
    const auto is_written = [&](std::uint64_t offset, format::block_kind kind) {
        return format::is_block_of_format_1(reader.read(offset, geometry.block_bytes), kind,
                                            content.volume_uuid);
    };
    std::vector<std::uint32_t> nodes;
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        if (is_written(geometry.table_offset(slot), format::block_kind::table) ||
            is_written(geometry.quorum_offset(slot), format::block_kind::quorum)) {
            nodes.push_back(slot + 1U);
        }
    }
    return nodes;
}

std::string features_text(const format::superblock& content) {
    std::string text;
    const auto add = [&](const char* kind, std::uint64_t bits) {
        if (bits != 0) {
            text += fmt::format("{}{} {:#x}", text.empty() ? "" : ", ", kind, bits);
        }
    };
    add("compatible", content.compatible_features);
    add("read-only compatible", content.read_only_features);
    add("incompatible", content.incompatible_features);
    if (content.unknown_records != 0) {
        text += fmt::format("{}{} records of types unknown to this version of diskhb",
                            text.empty() ? "" : ", ", content.unknown_records);
    }
    return text.empty() ? "none" : text;
}

void print_text(const control::info_output& info, const format::superblock& content) {
    const auto line = [](const char* name, const std::string& value) {
        fmt::print("{:<17}{}\n", name, value);
    };
    const auto state = [](const std::string& text, const char* remark) {
        return text == "ok" ? text : in_colour(colour::bad, text + remark);
    };
    line("volume", info.volume);
    line("cluster", in_colour(colour::bold, info.cluster));
    line("uuid", info.uuid);
    line("formatted", info.formatted_at + " by " + format::version_text(content.program_version));
    line("format", fmt::format("{}, features: {}", info.format_version, features_text(content)));
    line("seal", content.is_sealed() ? fmt::format("by key {}", content.seal_key_id) : "none");
    line("superblock", state(info.superblock, " (the copy is used)"));
    line("superblock copy", state(info.superblock_copy, ""));
    line("blocks", size_text(info.block_bytes));
    line("slots", fmt::format("{}, written by node: {}{}", info.slots, fmt::join(info.nodes, ", "),
                              info.nodes.empty() ? "none" : ""));
    line("rings", size_text(info.ring_bytes));
    line("volume size", fmt::format("{} bytes", info.volume_bytes));
    line("device size", fmt::format("{} bytes", info.device_bytes));
    if (info.logical_sector_bytes != 0) {
        line("device sectors",
             fmt::format("{} logical, {} physical", size_text(info.logical_sector_bytes),
                         size_text(info.physical_sector_bytes)));
    }
}

int run_info(const info_command& command) {
    const auto& path = command.path;
    const auto device = open_device(path, device::path_source::access::read_only);
    const auto pair = device::read_superblocks(*device, io_timeout, format::decode_any_superblock);
    if (!pair.either()) {
        throw volume_error(path, pair.either().error());
    }
    const auto content = *pair.either();
    if (!pair.best() && content.version == 1) {
        throw volume_error(path, pair.best().error());  // a remnant, which no upgrade accepts
    }
    control::info_output info;
    info.volume = printable(path);
    static_cast<control::superblock_output&>(info) = cli::output_of(content);
    info.superblock = volume::block_state_text(pair.first.error());
    const bool differs = pair.first && pair.copy && *pair.first != *pair.copy;
    info.superblock_copy = differs ? "differs" : volume::block_state_text(pair.copy.error());
    info.device_bytes = device->size_bytes();
    const auto sectors = sectors_of(owned_fd(open(path.c_str(), O_RDONLY | O_CLOEXEC)).get());
    info.logical_sector_bytes = sectors.logical_bytes;
    info.physical_sector_bytes = sectors.physical_bytes;
    const auto obstacle_to = [&](device::volume_use use) {
        return device::check_superblock(content, info.device_bytes, device->block_bytes(), "", use);
    };
    if (!obstacle_to(device::volume_use::reading)) {
        info.nodes = content.version == 1 ? find_nodes_of_format_1(path, *device, content)
                                          : find_written_nodes(path, *device, content);
    }
    const auto unusable = obstacle_to(device::volume_use::writing);
    info.usable = !unusable;
    if (command.json) {
        print_output(info);
    } else {
        print_text(info, content);
    }
    if (unusable == errc::format_1) {
        // No failure: by the exit code, udev gives the volume to the daemons, which name the
        // remedy.
        fmt::print(stderr, "diskhb: {}\n", printable(volume_error(path, unusable).what()));
    } else if (unusable) {
        throw volume_error(path, unusable);
    }
    return exit_ok;
}

}  // namespace

verb add_info(CLI::App& app) {
    auto options = std::make_shared<info_command>();
    CLI::App* const command =
        app.add_subcommand("info", "Show the cluster that a volume belongs to, and its layout");
    command->add_option("VOLUME", options->path, "a block device or a file")->required();
    command->add_flag("--json", options->json, "print JSON");
    return {command, [options] { return run_info(*options); }};
}

}  // namespace diskhb::cli
