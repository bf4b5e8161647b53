// SPDX-License-Identifier: BSD-3-Clause
// A queue whose I/O is done by a child process, for tools on a host without io_uring. A process
// cannot end while one of its threads waits for a hung device, but it can leave a child behind.
#pragma once

#include <cstdint>
#include <memory>

#include "device/block_device.hpp"
#include "device/open_file.hpp"

namespace diskhb::device {

// The queue has the depth 1.
std::unique_ptr<queue> make_process_queue(std::shared_ptr<const open_file> file,
                                          std::uint32_t block_bytes);

}  // namespace diskhb::device
