// SPDX-License-Identifier: BSD-3-Clause
#include "device/process_queue.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <utility>

#include "base/assert.hpp"
#include "device/alignment.hpp"
#include "device/posix_queue.hpp"

namespace diskhb::device {
namespace {

// The child. It must not hold the pipes of whoever waits for the tool's output.
[[noreturn]] void serve_requests(int file, int socket) noexcept {
    const auto [low, high] = std::minmax({file, socket});
    for (int fd = 0; fd < high; ++fd) {
        if (fd != low) {
            close(fd);
        }
    }
    closefrom(high + 1);
    request wanted;
    while (recv(socket, &wanted, sizeof wanted, 0) == sizeof wanted) {
        const int error = transfer_and_block(file, wanted);
        send(socket, &error, sizeof error, MSG_NOSIGNAL);
    }
    _exit(0);
}

class process_queue final : public queue {
  public:
    process_queue(std::shared_ptr<const open_file> file, std::uint32_t block_bytes)
        : file_(std::move(file)), block_bytes_(block_bytes) {}
    ~process_queue() override { dismiss_child(); }
    process_queue(const process_queue&) = delete;
    process_queue& operator=(const process_queue&) = delete;

    void submit(const request& wanted) noexcept override {
        DISKHB_ASSERT(!pending_);
        refusal_ = is_aligned(wanted, block_bytes_) ? have_child(wanted.buffer.size()) : EINVAL;
        pending_ = wanted;
        if (refusal_ != 0) {
            return;
        }
        request passed = wanted;
        passed.buffer = shared_.first(wanted.buffer.size());
        if (wanted.what == operation::write) {
            std::ranges::copy(wanted.buffer, passed.buffer.begin());
        }
        refusal_ = send(socket_, &passed, sizeof passed, MSG_NOSIGNAL) < 0 ? errno : 0;
    }

    std::size_t reap(std::span<completion> out) noexcept override {
        if (!pending_ || out.empty()) {
            return 0;
        }
        int error = refusal_;
        if (error == 0) {
            const auto got = recv(socket_, &error, sizeof error, MSG_DONTWAIT);
            if (got < 0 && errno == EAGAIN) {
                return 0;
            }
            error = got == sizeof error ? error : EIO;
        }
        if (error == 0 && pending_->what == operation::read) {
            std::ranges::copy(shared_.first(pending_->buffer.size()), pending_->buffer.begin());
        }
        out[0] = {pending_->tag, error};
        pending_.reset();
        return 1;
    }

    void wait(std::chrono::nanoseconds timeout) noexcept override {
        if (pending_ && refusal_ != 0) {
            return;
        }
        std::array<pollfd, 2> watched = {{{woken_.fd(), POLLIN, 0}, {socket_, POLLIN, 0}}};
        const auto limit = std::chrono::ceil<std::chrono::milliseconds>(
            std::clamp<std::chrono::nanoseconds>(timeout, {}, std::chrono::hours(1)));
        poll(watched.data(), watched.size(), static_cast<int>(limit.count()));
        eventfd_t count = 0;
        eventfd_read(woken_.fd(), &count);
    }

    void wake() noexcept override { eventfd_write(woken_.fd(), 1); }

  private:
    // Returns 0, or an errno. The child has the shared memory at the same address.
    int have_child(std::size_t bytes) noexcept {
        if (child_ > 0 && bytes <= shared_.size()) {
            return 0;
        }
        dismiss_child();
        void* const memory =
            mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        if (memory == MAP_FAILED) {  // NOLINT(performance-no-int-to-ptr): defined by the C library
            return errno;
        }
        shared_ = {static_cast<std::byte*>(memory), bytes};
        std::array<int, 2> ends{};
        if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
            return errno;
        }
        child_ = fork();
        if (child_ == 0) {
            serve_requests(file_->fd(), ends[1]);
        }
        const int error = child_ < 0 ? errno : 0;
        close(ends[1]);
        socket_ = ends[0];
        return error;
    }

    // The child ends when it finds the socket closed. One that hangs is not waited for.
    void dismiss_child() noexcept {
        if (socket_ >= 0) {
            close(std::exchange(socket_, -1));
        }
        if (child_ > 0) {
            waitpid(std::exchange(child_, 0), nullptr, is_hanging() ? WNOHANG : 0);
        }
        if (!shared_.empty()) {
            munmap(shared_.data(), shared_.size());
            shared_ = {};
        }
    }

    bool is_hanging() const noexcept { return pending_ && refusal_ == 0; }

    std::shared_ptr<const open_file> file_;
    std::uint32_t block_bytes_;
    open_file woken_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    pid_t child_ = 0;
    int socket_ = -1;
    std::span<std::byte> shared_;
    std::optional<request> pending_;
    int refusal_ = 0;  // why the pending request did not reach the child
};

}  // namespace

std::unique_ptr<queue> make_process_queue(std::shared_ptr<const open_file> file,
                                          std::uint32_t block_bytes) {
    return std::make_unique<process_queue>(std::move(file), block_bytes);
}

}  // namespace diskhb::device
