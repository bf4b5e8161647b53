// SPDX-License-Identifier: BSD-3-Clause
#include "device/posix_queue.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "device/alignment.hpp"
#include "device/io_error.hpp"
#include "device/wake_flag.hpp"

namespace diskhb::device {
namespace {

class posix_queue final : public queue {
  public:
    posix_queue(std::shared_ptr<const open_file> file, unsigned depth, std::uint32_t block_bytes)
        : file_(std::move(file)), block_bytes_(block_bytes) {
        done_.reserve(depth);
    }

    void submit(const request& wanted) noexcept override {
        const int error =
            is_aligned(wanted, block_bytes_) ? transfer_and_block(file_->fd(), wanted) : EINVAL;
        done_.push_back({wanted.tag, error});
    }

    std::size_t reap(std::span<completion> out) noexcept override {
        const std::size_t taken = std::min(out.size(), done_.size());
        const auto first_left = done_.begin() + static_cast<std::ptrdiff_t>(taken);
        std::copy(done_.begin(), first_left, out.begin());
        done_.erase(done_.begin(), first_left);
        return taken;
    }

    void wait(std::chrono::nanoseconds timeout) noexcept override {
        const auto deadline = std::chrono::steady_clock::now() + timeout;
        while (done_.empty() && !woken_.lower()) {
            const auto left = deadline - std::chrono::steady_clock::now();
            if (left <= std::chrono::nanoseconds::zero()) {
                return;
            }
            woken_.sleep(left);
        }
    }

    void wake() noexcept override { woken_.raise(); }

  private:
    std::shared_ptr<const open_file> file_;
    std::uint32_t block_bytes_;
    std::vector<completion> done_;  // never longer than the queue's depth
    wake_flag woken_;
};

}  // namespace

int transfer_and_block(int fd, const request& wanted) noexcept {
    const auto offset = static_cast<off_t>(wanted.offset);
    ssize_t moved = 0;
    do {
        moved = wanted.what == operation::read
                    ? pread(fd, wanted.buffer.data(), wanted.buffer.size(), offset)
                    : pwrite(fd, wanted.buffer.data(), wanted.buffer.size(), offset);
    } while (moved < 0 && errno == EINTR);
    if (moved < 0) {
        return wanted.what == operation::write ? error_of_write(errno) : errno;
    }
    return static_cast<std::size_t>(moved) == wanted.buffer.size() ? 0 : EIO;
}

std::unique_ptr<queue> make_posix_queue(std::shared_ptr<const open_file> file, unsigned depth,
                                        std::uint32_t block_bytes) {
    return std::make_unique<posix_queue>(std::move(file), depth, block_bytes);
}

}  // namespace diskhb::device
