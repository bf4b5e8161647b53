// SPDX-License-Identifier: BSD-3-Clause
// A queue that uses pread(2) and pwrite(2). submit() performs the I/O, so a hung device blocks the
// calling thread. Used for regular files, and where io_uring is unavailable.
#pragma once

#include <cstdint>
#include <memory>

#include "device/block_device.hpp"
#include "device/open_file.hpp"

namespace diskhb::device {

// Returns 0, or the error of a completion.
int transfer_and_block(int fd, const request& wanted) noexcept;

std::unique_ptr<queue> make_posix_queue(std::shared_ptr<const open_file> file, unsigned depth,
                                        std::uint32_t block_bytes);

}  // namespace diskhb::device
