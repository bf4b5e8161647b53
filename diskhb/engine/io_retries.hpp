// SPDX-License-Identifier: BSD-3-Clause
// Decides whether a failed I/O is tried again, or the volume is lost. io_uring passes on EAGAIN and
// EINTR from SCSI devices that work (block/io_uring.c in QEMU).
#pragma once

#include <cerrno>
#include <cstdint>

#include "engine/volume_loss.hpp"

namespace diskhb::engine {

class io_retries {
  public:
    static constexpr unsigned retries_most = 8;
    static constexpr std::uint64_t pause_ns = 1'000'000;

    // Counts the error. If the result is false, the count starts again, for the reopened volume.
    bool allows(const boost::system::error_code& error) noexcept {
        const int number = errno_of(error);
        const bool is_allowed = (number == EAGAIN || number == EINTR) && count_ < retries_most;
        count_ = is_allowed ? count_ + 1 : 0;
        return is_allowed;
    }
    // Call when the work that failed is done, not just a step that precedes it.
    void on_success() noexcept { count_ = 0; }

  private:
    unsigned count_ = 0;
};

}  // namespace diskhb::engine
