// SPDX-License-Identifier: BSD-3-Clause
// Finds and checks the superblock of a volume, for the engine and the tools. Read-only.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "device/block_device.hpp"
#include "diskhb/volume_key.hpp"
#include "format/slot_map.hpp"
#include "format/superblock.hpp"

namespace diskhb::device {

struct opened_volume {
    std::unique_ptr<block_device> device;
    format::superblock superblock;
    std::vector<std::byte> first_block;  // the bytes read at offset 0
};

// Number of bytes to read at offset 0 to get the first superblock, whatever its block size.
inline constexpr std::size_t superblock_head_bytes = format::block_bytes_max;

// The superblock copy is between this offset and the end of the device, whatever its block size.
// The offset is a multiple of block_bytes_max, less than 2 * block_bytes_max before the end.
std::uint64_t superblock_tail_offset(std::uint64_t device_bytes) noexcept;

// format::decode_superblock, or format::decode_any_superblock.
using superblock_decoder = result<format::superblock> (*)(std::span<const std::byte> block,
                                                          std::uint64_t offset);

// Searches for the superblock copy if its offset is unknown because the first superblock is
// unusable. Pure function; `tail` contains the data from superblock_tail_offset(device_bytes) to
// the end of the device. Fails if the device has grown since it was formatted. On failure, returns
// the error from the most likely location.
result<format::superblock> find_superblock_copy(
    std::span<const std::byte> tail, std::uint64_t device_bytes,
    superblock_decoder decode = format::decode_superblock);

// Whether the superblock copy may be used if reading the first superblock returned this error. True
// only if the first one is damaged: if it is missing or replaced by other data, the volume was
// overwritten, and the copy is just a remnant.
bool may_copy_stand_for(const boost::system::error_code& first) noexcept;

// Both superblocks of a volume, decoded independently.
struct superblock_pair {
    result<format::superblock> first;  // at offset 0
    result<format::superblock> copy;   // at the offset given by `first`, or found by searching
    // The superblock to use: the first, or its copy if the first is damaged. If neither is usable,
    // the first one's error.
    const result<format::superblock>& best() const noexcept {
        return first.has_value() || !may_copy_stand_for(first.error()) ? first : either();
    }
    // Like best(), but also returns the copy if the first superblock was overwritten. If the first
    // is intact but unsupported, returns its error, which applies to the entire volume.
    const result<format::superblock>& either() const noexcept;
};

// Reads and decodes both superblocks. Errors: those of decode_superblock, device errors, and
// timed_out, after which an I/O is still in flight.
superblock_pair read_superblocks(block_device& device, std::chrono::nanoseconds timeout,
                                 superblock_decoder decode = format::decode_superblock);

// The purpose for which a volume is opened. With an unknown read-only compatible feature, it can be
// opened for reading only.
enum class volume_use { reading, writing };

// Checks a superblock against its device and the expected cluster name (empty: any). Errors:
// truncated if the device is smaller than the volume, malformed if the device has larger blocks
// than the volume, wrong_cluster; for writing also format_1 and unknown_read_only_feature.
boost::system::error_code check_superblock(const format::superblock& found,
                                           std::uint64_t device_bytes,
                                           std::uint32_t device_block_bytes,
                                           const std::string& cluster_name,
                                           volume_use use = volume_use::writing) noexcept;

// Opens the device, and reads and checks its superblock. May block in open(2), and in pread(2) if
// the source's backend uses it; otherwise `timeout` applies to each I/O. Errors: those of
// device_source::open, decode_superblock and check_superblock, and timed_out. To limit memory use,
// returns timed_out immediately while several I/Os from earlier calls by this thread are still
// hanging.
result<opened_volume> open_volume(device_source& source, const std::string& cluster_name,
                                  std::chrono::nanoseconds timeout,
                                  volume_use use = volume_use::writing);

// The same, and gives a sealed volume its key, without which only the superblock and the owners of
// the slots can be read. Further errors: those of unlock() in key_file.hpp.
result<opened_volume> open_volume(device_source& source, const std::string& cluster_name,
                                  std::chrono::nanoseconds timeout, volume_use use,
                                  const volume_key& key);

// Reads the owners of the slots from the node table or the quorum table (`kind`). Errors: those of
// the device, and timed_out as for open_volume().
result<format::slot_map> read_slots(block_device& device, const format::superblock& volume,
                                    format::block_kind kind, std::chrono::nanoseconds timeout);

}  // namespace diskhb::device
