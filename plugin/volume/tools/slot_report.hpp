// SPDX-License-Identifier: BSD-3-Clause
// The contents of one slot of a volume: its block in the node table and the batches in its log.
// Pure functions.
#pragma once

#include <functional>
#include <span>

#include "format/slot_map.hpp"
#include "format/superblock.hpp"
#include "format/table_block.hpp"
#include "plugin/control/volume_output.hpp"

namespace diskhb::cli {

struct slot_report {
    boost::system::error_code table_error;  // if not set, `header` and `output.content` are valid
    format::table_header header;
    control::dumped_slot<control::dumped_block> output;
};

// Decodes a slot's table block, and walks the log that it refers to. `read_log` returns the slot's
// entire log; it is not called for an empty one. `slots` names the nodes.
slot_report report_slot(std::span<const std::byte> block,
                        const std::function<std::span<const std::byte>()>& read_log,
                        const format::superblock& volume, format::slot_index slot,
                        const format::slot_map& slots);

}  // namespace diskhb::cli
