// SPDX-License-Identifier: BSD-3-Clause
// A queue that uses io_uring(7). All functions except wake() must be called by the same thread,
// because the ring has a single issuer. Destroying the queue does not wait for a hung device. The
// kernel keeps using the buffer's pages until the I/O completes, so the buffer's memory must not be
// reused before then.
#pragma once

#include <cstdint>
#include <memory>

#include "device/block_device.hpp"
#include "device/open_file.hpp"

namespace diskhb::device {

// Returns null if io_uring is unavailable: forbidden (kernel.io_uring_disabled, seccomp, memory
// limits), or the kernel is older than 5.11.
std::unique_ptr<queue> make_uring_queue(std::shared_ptr<const open_file> file, unsigned depth,
                                        std::uint32_t block_bytes);

}  // namespace diskhb::device
