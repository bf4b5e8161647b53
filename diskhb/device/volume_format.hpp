// SPDX-License-Identifier: BSD-3-Clause
// Formats a volume, for `diskhb format` and for tests on simulated devices. Single-threaded; does
// not check what the device contained before.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "device/block_device.hpp"
#include "device/volume.hpp"
#include "format/superblock.hpp"

namespace diskhb::device {

// Default maximum size of each slot's log.
inline constexpr std::uint64_t default_ring_bytes_max = 16 << 20;

// Minimum device size for this geometry.
std::uint64_t needed_bytes(std::uint32_t block_bytes, std::uint16_t slots,
                           std::uint64_t log_bytes) noexcept;

// The smallest log size that format::make_geometry accepts for this block size.
std::uint64_t smallest_ring_bytes(std::uint32_t block_bytes) noexcept;

// The largest log size (a power of two up to default_ring_bytes_max) with which the volume fits on
// the device; nullopt if even the smallest log does not fit.
std::optional<std::uint64_t> largest_ring_bytes(std::uint32_t block_bytes, std::uint16_t slots,
                                                std::uint64_t device_bytes) noexcept;

// Creates a superblock with a new uuid, made from the 16 random bytes in `random` (RFC 4122,
// version 4).
format::superblock make_superblock(const std::string& cluster_name,
                                   const format::geometry& geometry, format::uuid random,
                                   std::uint64_t now_s);

// Options for write_volume.
struct format_options {
    std::chrono::nanoseconds timeout = std::chrono::seconds(30);  // per I/O
    // Whether to zero each log in full instead of only its first block. On a file system, this
    // allocates all blocks of the file now instead of during the first lap.
    bool fill_rings = false;
    std::optional<format::geometry> erased{};  // of an earlier volume whose logs must not remain
    // Called between the steps of write_volume() to flush the device's cache.
    std::function<boost::system::error_code()> flush;
    // Called repeatedly with the number of bytes processed so far and the total.
    std::function<void(std::uint64_t done_bytes, std::uint64_t all_bytes)> progress;
};

struct extent {
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
};

// The areas that write_volume() overwrites with zeros, in write order. fill_rings: see
// format_options.
std::vector<extent> extents_to_clear(const format::geometry& geometry, std::uint64_t device_bytes,
                                     bool fill_rings);

// Formats the device. Zeros the start of the device including both tables, its end, and the first
// block of each log, so that old data cannot be mistaken for valid data later. Then reads all of
// this back, writes the superblock copy, and finally the first superblock. If formatting is
// interrupted, the device has no first superblock and is not usable as a volume. Errors: device
// errors; io_failed if the data read back differs; timed_out, after which the process should exit.
boost::system::error_code write_volume(block_device& device, const format::superblock& content,
                                       const format_options& options);

// Converts a volume of format 1 in place, or completes a conversion that was interrupted. `found`
// is the result of read_superblocks() with decode_any_superblock. One superblock is intact at all
// times, and none has format 2 before the blocks of the nodes are cleared. Errors: as for
// write_volume(). REQUIRES: found.best() has a value, and no node uses the volume.
boost::system::error_code upgrade_volume(block_device& device, const superblock_pair& found,
                                         const format_options& options);

// What upgrade_volume() writes as superblock.
format::superblock upgraded(format::superblock content);

}  // namespace diskhb::device
