// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/unknown_data.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "device/volume_format.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::cli {
namespace {

using namespace std::string_view_literals;

constexpr std::uint64_t edge_bytes = 1 << 20;  // also the size of one read
constexpr std::size_t shown_bytes = 8;

constexpr auto anywhere = std::string_view::npos;  // in the first MiB
struct known_magic {
    std::size_t offset;
    std::string_view magic;
    const char* name;
};
// sanlock writes DELTA_DISK_MAGIC and PAXOS_DISK_MAGIC in its headers as little-endian numbers.
constexpr std::array known_magics = {
    known_magic{0, "\x10\x20\x21\x12"sv, "sanlock data (a lockspace)"},
    known_magic{0, "\x10\x20\x15\x06"sv, "sanlock data (resources)"},
    known_magic{257, "ustar"sv, "a tar archive"},
    known_magic{anywhere, "NSD descriptor for"sv, "a GPFS disk"},
    known_magic{anywhere, "PRIVHEAD"sv, "a VxVM disk or a dynamic disk of Windows"},
};

std::string describe(std::span<const std::byte> found, std::uint64_t offset) {
    const auto shown = found.first(std::min(found.size(), shown_bytes));
    return fmt::format("unknown data at offset {} ({:02x} ...)", offset, fmt::join(shown, " "));
}

std::string_view characters_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

// A heartbeat disk of OpenSVC 2 has no magic number. It has 4 MiB for the names of the nodes, and
// then 1 MiB for the last message of each node, in JSON.
bool is_opensvc(volume_io& reader, std::uint64_t device_bytes) {
    constexpr std::uint64_t first_message = 4 * edge_bytes;
    if (device_bytes < first_message + edge_bytes) {
        return false;
    }
    const auto text = characters_of(reader.read(first_message, edge_bytes));
    return text.starts_with("{\"msg\":") || text.starts_with("{\"updated\":");
}

std::string known_name(std::span<const std::byte> start) {
    const auto text = characters_of(start);
    for (const auto& each : known_magics) {
        if (each.offset == anywhere ? text.find(each.magic) != anywhere
                                    : text.substr(each.offset).starts_with(each.magic)) {
            return each.name;
        }
    }
    return {};
}

}  // namespace

std::string unknown_data(const std::string& path, device::block_device& device,
                         const format::geometry& geometry, bool fill_rings) {
    const std::uint64_t end = device.size_bytes() / geometry.block_bytes * geometry.block_bytes;
    const std::uint64_t edge = std::min(edge_bytes, end);
    auto areas = device::extents_to_clear(geometry, device.size_bytes(), fill_rings);
    areas.insert(areas.begin(), {{0, edge}, {end - edge, edge}});
    volume_io reader(path, device, edge_bytes);
    if (is_opensvc(reader, end)) {
        return "an OpenSVC heartbeat disk";
    }
    for (const auto& area : areas) {
        for (std::uint64_t at = 0; at < area.bytes; at += edge_bytes) {
            const std::uint64_t offset = area.offset + at;
            const auto bytes = reader.read(
                offset, static_cast<std::size_t>(std::min(edge_bytes, area.bytes - at)));
            const auto data =
                std::ranges::find_if(bytes, [](std::byte each) { return each != std::byte{0}; });
            if (data == bytes.end()) {
                continue;
            }
            const auto name = offset == 0 ? known_name(bytes) : std::string();
            const auto before = static_cast<std::size_t>(data - bytes.begin());
            return name.empty() ? describe(bytes.subspan(before), offset + before) : name;
        }
    }
    return {};
}

}  // namespace diskhb::cli
