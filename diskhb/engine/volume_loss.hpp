// SPDX-License-Identifier: BSD-3-Clause
// Why the engine stopped using an open device.
#pragma once

#include <string>

#include "device/block_device.hpp"
#include "format/slot_map.hpp"
#include "log/counters.hpp"

namespace diskhb::engine {

struct volume_loss {
    device::operation what = device::operation::read;
    boost::system::error_code error;  // errno of the device, or an errc such as volume_changed
    std::string detail;               // expected uuid and what was found, if the volume has changed
};

// Increments the counters for a failed read or write and its cause, or for a changed volume.
void count_loss(log::counters& counts, const volume_loss& loss) noexcept;

// The device's errno; 0 if the error is one of diskhb's own.
inline int errno_of(const boost::system::error_code& error) noexcept {
    return error.category() == boost::system::system_category() ? error.value() : 0;
}

// One line: the path, what failed and why, and the remedy if one is known.
std::string describe_loss(const std::string& path, const volume_loss& loss);

// Returns a loss if `block`, the table block in our slot, belongs to another node.
std::optional<volume_loss> check_own_block(std::span<const std::byte> block,
                                           const format::geometry& geometry,
                                           const format::sealer& volume, std::uint32_t node_id,
                                           format::slot_index slot);

}  // namespace diskhb::engine
