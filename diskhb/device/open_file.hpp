// SPDX-License-Identifier: BSD-3-Clause
// The open file shared by a device and its queues. Thread-safe.
#pragma once

#include <utility>

#include "base/owned_fd.hpp"

namespace diskhb::device {

// Owns a file descriptor and closes it when destroyed.
class open_file {
  public:
    explicit open_file(int fd) noexcept : fd_(fd) {}
    ~open_file();
    open_file(const open_file&) = delete;
    open_file& operator=(const open_file&) = delete;
    int fd() const noexcept { return fd_; }
    // Closes `other` together with the file. Not thread-safe.
    void keep(owned_fd other) noexcept { kept_ = std::move(other); }

  private:
    int fd_;
    owned_fd kept_;
};

}  // namespace diskhb::device
