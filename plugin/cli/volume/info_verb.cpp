// SPDX-License-Identifier: BSD-3-Clause
// diskhb info: shows the cluster that a volume belongs to, and its layout.
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "format/format_1.hpp"
#include "format/program_version.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"
#include "plugin/volume/device_facts.hpp"
#include "plugin/volume/slot_change.hpp"
#include "plugin/volume/volume_access.hpp"
#include "plugin/volume/volume_text.hpp"

namespace diskhb::cli {
namespace {

struct info_command {
    std::string path;
    bool json = false;
};

struct volume_info {
    format::superblock content;
    std::string first_state;
    std::string copy_state;
    std::uint64_t device_bytes = 0;
    sector_sizes sectors;
    std::vector<std::uint32_t> written_nodes;  // ids of nodes that have ever written to their slot
    boost::system::error_code unusable;        // why diskhbd would reject the volume
    boost::system::error_code unreadable;      // why only the superblock can be read
};

sector_sizes sectors_of_path(const std::string& path) {
    const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return {};
    }
    const auto sectors = sectors_of(fd);
    close(fd);
    return sectors;
}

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

volume_info gather(const std::string& path) {
    const auto device = open_device(path, device::path_source::access::read_only);
    const auto pair = device::read_superblocks(*device, io_timeout, format::decode_any_superblock);
    if (!pair.either()) {
        throw volume_error(path, pair.either().error());
    }
    if (!pair.best() && pair.either()->version == 1) {
        throw volume_error(path, pair.best().error());  // a remnant, which no upgrade accepts
    }
    volume_info info;
    info.content = *pair.either();
    info.first_state =
        block_state_text(pair.first ? boost::system::error_code() : pair.first.error());
    info.copy_state = block_state_text(pair.copy ? boost::system::error_code() : pair.copy.error());
    if (pair.first && pair.copy && !(*pair.first == *pair.copy)) {
        info.copy_state = "differs";
    }
    info.device_bytes = device->size_bytes();
    info.sectors = sectors_of_path(path);
    info.unusable =
        device::check_superblock(info.content, info.device_bytes, device->block_bytes(), "");
    info.unreadable = device::check_superblock(
        info.content, info.device_bytes, device->block_bytes(), "", device::volume_use::reading);
    if (!info.unreadable) {
        info.written_nodes = info.content.version == 1
                                 ? find_nodes_of_format_1(path, *device, info.content)
                                 : find_written_nodes(path, *device, info.content);
    }
    return info;
}

control::info_output output_of(const std::string& path, const volume_info& info) {
    control::info_output output;
    output.volume = printable(path);
    static_cast<control::superblock_output&>(output) = cli::output_of(info.content);
    output.superblock = info.first_state;
    output.superblock_copy = info.copy_state;
    output.device_bytes = info.device_bytes;
    output.logical_sector_bytes = info.sectors.logical_bytes;
    output.physical_sector_bytes = info.sectors.physical_bytes;
    output.nodes = info.written_nodes;
    output.usable = !info.unusable;
    return output;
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
    if (content.seal_kind != 0) {
        text += fmt::format(", seal {} by key {}", content.seal_kind, content.seal_key_id);
    }
    if (content.unknown_records != 0) {
        text += fmt::format("{}{} records of types unknown to this version of diskhb",
                            text.empty() ? "" : ", ", content.unknown_records);
    }
    return text.empty() ? "none" : text;
}

std::string superblock_line(const volume_info& info) {
    if (info.first_state == "ok") {
        return "ok";
    }
    return in_colour(colour::bad, info.first_state + " (the copy is used)");
}

void print_text(const std::string& path, const volume_info& info) {
    const auto& geometry = info.content.geometry;
    const auto line = [](const char* name, const std::string& value) {
        fmt::print("{:<17}{}\n", name, value);
    };
    line("volume", printable(path));
    line("cluster", in_colour(colour::bold, printable(info.content.cluster_name)));
    line("uuid", format::to_string(info.content.volume_uuid));
    line("formatted", fmt::format("{} by {}", time_text(info.content.formatted_at_s),
                                  format::version_text(info.content.program_version)));
    line("format",
         fmt::format("{}, features: {}", info.content.version, features_text(info.content)));
    line("superblock", superblock_line(info));
    line("superblock copy",
         info.copy_state == "ok" ? "ok" : in_colour(colour::bad, info.copy_state));
    line("blocks", size_text(geometry.block_bytes));
    line("slots", fmt::format("{}, written by node: {}", geometry.slots,
                              info.written_nodes.empty()
                                  ? std::string("none")
                                  : fmt::format("{}", fmt::join(info.written_nodes, ", "))));
    line("rings", size_text(geometry.log_bytes));
    line("volume size", fmt::format("{} bytes", geometry.volume_bytes));
    line("device size", fmt::format("{} bytes", info.device_bytes));
    if (info.sectors.logical_bytes != 0) {
        line("device sectors",
             fmt::format("{} logical, {} physical", size_text(info.sectors.logical_bytes),
                         size_text(info.sectors.physical_bytes)));
    }
}

int run_info(const info_command& command) {
    const auto info = gather(command.path);
    if (command.json) {
        print_output(output_of(command.path, info));
    } else {
        print_text(command.path, info);
    }
    if (info.unusable == errc::format_1) {
        // No failure: by the exit code, udev gives the volume to the daemons, which name the
        // remedy.
        fmt::print(stderr, "diskhb: {}\n",
                   printable(volume_error(command.path, info.unusable).what()));
    } else if (info.unusable) {
        throw volume_error(command.path, info.unusable);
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
