// SPDX-License-Identifier: BSD-3-Clause
// The content of the slots of a quorum table, as text and for --json. Pure functions, except
// read_quorum_table(); thread-safe.
#pragma once

#include <string>
#include <vector>

#include "device/volume.hpp"
#include "format/quorum_block.hpp"
#include "plugin/control/volume_output.hpp"
#include "plugin/volume/storage_facts.hpp"

namespace diskhb::cli {

volume::quorum_slot_report report_quorum_slot(std::span<const std::byte> block,
                                              const format::superblock& volume,
                                              format::slot_index slot);

// Reads all slots with one I/O. Throws setup_error if the table cannot be read.
std::vector<volume::quorum_slot_report> read_quorum_table(const std::string& path,
                                                          const device::opened_volume& volume);

control::dumped_slot<control::dumped_quorum_block> output_of(
    const volume::quorum_slot_report& report);
// The first line shows the most important facts.
std::string to_text(const volume::quorum_slot_report& report);

}  // namespace diskhb::cli
