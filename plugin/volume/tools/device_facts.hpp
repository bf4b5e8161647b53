// SPDX-License-Identifier: BSD-3-Clause
// Examines the device or file at a path, and its contents, before anything is written there.
// Read-only: stat(2), sysfs(5), mountinfo and swaps in proc(5), libblkid.
#pragma once

#include <cstdint>
#include <string>

#include "base/owned_fd.hpp"

namespace diskhb::cli {

struct sector_sizes {
    std::uint32_t logical_bytes = 0;
    std::uint32_t physical_bytes = 0;
};

// Owns a descriptor that keeps other programs from claiming the device while it is being formatted.
class claim {
  public:
    // Opens the device or file for reading and writing. Uses O_EXCL for a block device, so that the
    // open fails if the device is mounted, used as swap, or part of a RAID or device-mapper device.
    // Throws setup_error: exit_permission (access denied, or read-only), exit_in_use (the message
    // says what is using it), exit_volume (missing, neither a block device nor a file, or no direct
    // I/O).
    explicit claim(const std::string& path);

    int fd() const noexcept { return fd_.get(); }
    bool is_block_device() const noexcept { return is_block_device_; }

  private:
    owned_fd fd_;
    bool is_block_device_ = false;
};

// Why the device or file cannot be written to, even if open(2) succeeds, for example "the block
// device is set to read-only". Empty if it is writable or does not exist.
std::string why_read_only(const std::string& path);

// Why the device or file cannot be opened for reading; empty if it can.
std::string why_unseen(const std::string& path);

// Sector sizes of a block device; zeros for a file, whose underlying device does not matter.
sector_sizes sectors_of(int fd) noexcept;

// Describes content that libblkid recognises, and an SBD header: for example "a file system of type
// ext4" or "a gpt partition table". Joins multiple descriptions with "and"; returns an empty string
// if nothing is recognised. Opens `object`, but calls it `path` in error messages. Throws
// setup_error if the device cannot be read.
std::string known_content(const std::string& object, const std::string& path);

}  // namespace diskhb::cli
