// SPDX-License-Identifier: BSD-3-Clause
// The contents of one slot of a volume: its block in the node table and the batches in its log.
// Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "format/batch.hpp"
#include "format/slot_map.hpp"
#include "format/superblock.hpp"
#include "format/table_block.hpp"
#include "plugin/control/volume_output.hpp"

namespace diskhb::cli {

struct frame_report {
    std::uint64_t length_bytes = 0;
    format::slot_index destination = 0;
    format::frame_kind kind = format::frame_kind::datagram;
    std::uint64_t submitted_ns = 0;
};

struct batch_report {
    std::uint64_t position = 0;
    std::uint64_t first_sequence = 0;
    std::uint32_t frames = 0;  // 0: a padding batch
    std::uint32_t length_bytes = 0;
    std::uint64_t advance_bytes = 0;
    std::uint32_t unknown_records = 0;
};

struct slot_report {
    format::slot_index slot = 0;
    format::slot_map slots;                 // of the volume, to name nodes
    boost::system::error_code table_error;  // if not set, the fields below are valid
    format::table_header header;
    std::uint32_t unknown_records = 0;
    std::vector<format::acknowledgement> acknowledgements;  // one per slot
    std::vector<frame_report> inline_frames;
    std::vector<batch_report> batches;  // intact batches from header.tail to header.head
    // Number of blocks from header.tail to header.head at which no intact batch begins, by error.
    std::map<std::string, std::uint64_t> invalid;
};

// Decodes a slot's table block. report_ring() adds the batches in the log.
slot_report report_table(std::span<const std::byte> block, const format::superblock& volume,
                         format::slot_index slot);

// Walks the log that the table block refers to. `ring` is the slot's entire log. The length of a
// damaged batch is unknown, so the walk continues block by block to the next intact batch.
// REQUIRES: report.table_error is not set.
void report_ring(slot_report& report, std::span<const std::byte> ring,
                 const format::superblock& volume);

const char* node_state_text(format::node_state state) noexcept;
std::string frame_kind_text(format::frame_kind kind);
// A node id, or "all".
std::string destination_text(format::slot_index destination, const format::slot_map& slots);

control::dumped_slot<control::dumped_block> output_of(const slot_report& report);

}  // namespace diskhb::cli
