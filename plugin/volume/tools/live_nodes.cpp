// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/live_nodes.hpp"

#include <algorithm>
#include <map>
#include <thread>

#include "format/quorum_block.hpp"
#include "format/table_block.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::cli {
namespace {

constexpr auto look_interval = std::chrono::milliseconds(50);
// The longest write interval that can be configured (diskhb.toml(5)). If a block advertises a
// longer one, this value is used instead.
constexpr std::chrono::milliseconds write_interval_max{10000};
// Contains the tables, unless the blocks are very large.
constexpr std::uint64_t foreign_bytes_max = 4U << 20U;
constexpr auto foreign_look_interval = std::chrono::milliseconds(250);

// The result of one read of the node table and the quorum table.
struct sight {
    std::map<std::uint32_t, node_trace> nodes;  // by node id
    // The longest write interval advertised by a node that has not stopped.
    std::chrono::milliseconds write_interval{0};

    template <class Block>
    void note(const Block& block, bool has_stopped, std::uint64_t linger_ms) {
        node_trace& node = nodes[block.node_id];
        node.stamps.push_back({block.incarnation, block.sequence});
        if (!has_stopped) {
            const auto stated =
                std::min(std::chrono::milliseconds(block.statement.write_interval_us / 1000),
                         write_interval_max);
            write_interval = std::max(write_interval, stated);
            // A tenth more, because the node's clock may be slower than ours.
            node.dead_after =
                std::max(node.dead_after, stated + std::chrono::milliseconds(linger_ms * 11 / 10));
        }
    }
};

sight look(volume_io& reader, const format::superblock& volume) {
    const auto& geometry = volume.geometry;
    // One read covers both tables, because the node table and the quorum table are adjacent
    // (doc/design/format.md, "Layout").
    const auto tables = reader.read(geometry.table_offset(), 2 * geometry.table_bytes());
    const auto block_of = [&](std::size_t table, format::slot_index slot) {
        return tables.subspan(table * geometry.table_bytes() + slot * geometry.block_bytes,
                              geometry.block_bytes);
    };
    const format::sealer sealer(volume);
    sight seen;
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        if (const auto block = format::decode_table(block_of(0, slot), geometry, sealer, slot)) {
            seen.note(*block, block->state == format::node_state::stopped, 0);
        }
        if (const auto block = format::decode_quorum(block_of(1, slot), geometry, sealer, slot)) {
            seen.note(*block, block->state == format::quorum_state::stopped, block->linger_ms);
        }
    }
    return seen;
}

}  // namespace

std::vector<std::uint32_t> nodes_alive(const std::string& path, device::block_device& device,
                                       const format::superblock& volume,
                                       std::chrono::nanoseconds watch_time) {
    volume_io reader(path, device, 2 * volume.geometry.table_bytes());
    const sight first = look(reader, volume);
    std::vector<std::uint32_t> alive;
    const auto deadline = std::chrono::steady_clock::now() + watch_time + first.write_interval;
    while (alive.empty() && std::chrono::steady_clock::now() < deadline) {
        std::this_thread::sleep_for(look_interval);
        const sight now = look(reader, volume);
        for (const auto& [node, trace] : now.nodes) {
            if (!first.nodes.contains(node) || first.nodes.at(node) != trace) {
                // Includes a block that was torn in the first read and is intact now. Even if its
                // content is old, a node must have been writing it.
                alive.push_back(node);
            }
        }
    }
    return alive;
}

node_trace trace_of(const std::string& path, device::block_device& device,
                    const format::superblock& volume, std::uint32_t node_id) {
    volume_io reader(path, device, 2 * volume.geometry.table_bytes());
    return look(reader, volume).nodes[node_id];
}

bool is_written_to(const std::string& path, device::block_device& device,
                   std::uint64_t tables_end) {
    const std::uint64_t whole = device.size_bytes() / device.block_bytes() * device.block_bytes();
    const auto bytes =
        static_cast<std::size_t>(std::min(whole, tables_end != 0 ? tables_end : foreign_bytes_max));
    volume_io reader(path, device, bytes);
    const auto begin = reader.read(0, bytes);
    const std::vector<std::byte> first(begin.begin(), begin.end());
    const auto deadline =
        std::chrono::steady_clock::now() + write_interval_max + 2 * foreign_look_interval;
    while (std::chrono::steady_clock::now() < deadline) {
        std::this_thread::sleep_for(foreign_look_interval);
        const auto now = reader.read(0, bytes);
        if (!std::equal(now.begin(), now.end(), first.begin(), first.end())) {
            return true;
        }
    }
    return false;
}

}  // namespace diskhb::cli
