// SPDX-License-Identifier: BSD-3-Clause
// Opens and reads volumes for the command-line verbs. Reports every failure as a setup_error. Not
// thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "device/block_device.hpp"
#include "device/key_file.hpp"
#include "device/volume.hpp"
#include "device/volume_error.hpp"
#include "diskhb/error.hpp"

namespace diskhb::cli {

inline constexpr auto io_timeout = device::volume_timeout;
using device::read_keys;
using device::volume_error;

std::unique_ptr<device::block_device> open_device(const std::string& path,
                                                  device::path_source::access mode);

// Opens a volume read-only, using the copy of the superblock if the first superblock is damaged.
// Throws setup_error if `path` is not a volume, or if the volume does not fit its device or belongs
// to a cluster other than `cluster_name` (empty: any).
device::opened_volume open_for_reading(const std::string& path,
                                       const std::string& cluster_name = "");

// Like open_for_reading(), which needs no key, but gives a sealed volume its key.
device::opened_volume open_with_key(const std::string& path, const volume_key& key,
                                    device::volume_use use = device::volume_use::reading,
                                    const std::string& cluster_name = "");

// Gives a sealed volume its key. Returns why not, if that fails.
std::optional<setup_error> try_key(const std::string& path, format::superblock& volume,
                                   const volume_key& key);

// For a command with --key, which takes any volume.
inline volume_key optional_key(const std::string& file) { return {file, "", true}; }

// Reads and writes a volume, using one queue and one buffer.
class volume_io {
  public:
    volume_io(std::string path, device::block_device& device, std::size_t bytes_max);
    ~volume_io();
    volume_io(const volume_io&) = delete;
    volume_io& operator=(const volume_io&) = delete;

    // The bytes are valid until the next read. REQUIRES: bytes <= bytes_max. Throws setup_error.
    std::span<const std::byte> read(std::uint64_t offset, std::size_t bytes);
    // REQUIRES: bytes.size() <= bytes_max. Throws setup_error.
    void write(std::uint64_t offset, std::span<const std::byte> bytes);

  private:
    std::span<std::byte> transfer(device::operation what, std::uint64_t offset, std::size_t bytes);

    std::string path_;
    std::unique_ptr<device::queue> queue_;
    std::unique_ptr<device::aligned_buffer> buffer_;
};

}  // namespace diskhb::cli
