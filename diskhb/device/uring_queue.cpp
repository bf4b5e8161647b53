// SPDX-License-Identifier: BSD-3-Clause
#include "device/uring_queue.hpp"

#include <liburing.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <optional>
#include <vector>

#include "device/alignment.hpp"
#include "device/io_error.hpp"
#include "device/wake_flag.hpp"

namespace diskhb::device {
namespace {

// user_data that marks a read from the eventfd. For a device I/O, user_data is its index in
// flight_.
constexpr std::uint64_t wake_token = ~0ULL;

// Setup flags, for the newest kernels first: 6.1 (completions are processed only when the issuer
// asks for them), 5.19 (no inter-processor interrupts), older. The ring starts disabled, because
// the thread that enables it becomes its single issuer.
constexpr unsigned setup_flags[] = {
    IORING_SETUP_R_DISABLED | IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_COOP_TASKRUN |
        IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_TASKRUN_FLAG,
    IORING_SETUP_R_DISABLED | IORING_SETUP_COOP_TASKRUN | IORING_SETUP_TASKRUN_FLAG,
    IORING_SETUP_R_DISABLED,
};

// Target of all eventfd reads; the value is not used. Global because such a read may complete after
// its queue has been destroyed.
std::uint64_t ignored_count = 0;

// For ThreadSanitizer only. The kernel may map a new ring where another thread has just unmapped
// one. The kernel orders the two calls, but liburing makes them without libc, so ThreadSanitizer
// does not see their order. This counter makes the order visible.
std::atomic<unsigned> mappings_ended{0};

void close_ring(io_uring& ring) noexcept {
    mappings_ended.fetch_add(1, std::memory_order_release);
    io_uring_queue_exit(&ring);
}

bool open_ring(io_uring& ring, unsigned entries) noexcept {
    for (const unsigned flags : setup_flags) {
        io_uring_params parameters{};
        parameters.flags = flags;
        const int outcome = io_uring_queue_init_params(entries, &ring, &parameters);
        if (outcome == 0) {
            // Without IORING_FEAT_EXT_ARG, a wait with a timeout would need its own submission
            // entry.
            if ((parameters.features & IORING_FEAT_EXT_ARG) != 0) {
                (void)mappings_ended.load(std::memory_order_acquire);
                return true;
            }
            close_ring(ring);
            return false;
        }
        if (outcome != -EINVAL) {
            return false;
        }
    }
    return false;
}

class uring_queue final : public queue {
  public:
    // Takes ownership of the ring and the eventfd.
    uring_queue(std::shared_ptr<const open_file> file, const io_uring& ring, int eventfd,
                unsigned depth, std::uint32_t block_bytes)
        : file_(std::move(file)),
          ring_(ring),
          eventfd_(eventfd),
          block_bytes_(block_bytes),
          flight_(depth) {
        free_.reserve(depth);
        refused_.reserve(depth);
        for (unsigned index = depth; index > 0; --index) {
            free_.push_back(index - 1);
        }
    }

    ~uring_queue() override {
        // I/O in flight still completes after the ring is closed.
        close_ring(ring_);
        close(eventfd_);
    }

    void submit(const request& wanted) noexcept override {
        enable();
        io_uring_sqe* entry = nullptr;
        if (is_aligned(wanted, block_bytes_) && !free_.empty()) {
            entry = io_uring_get_sqe(&ring_);
        }
        if (entry == nullptr) {
            refused_.push_back({wanted.tag, EINVAL});
            return;
        }
        const unsigned index = free_.back();
        free_.pop_back();
        const auto size_bytes = static_cast<unsigned>(wanted.buffer.size());
        flight_[index] = {wanted.tag, size_bytes, wanted.what == operation::write};
        if (wanted.what == operation::read) {
            io_uring_prep_read(entry, file_->fd(), wanted.buffer.data(), size_bytes, wanted.offset);
        } else {
            io_uring_prep_write(entry, file_->fd(), wanted.buffer.data(), size_bytes,
                                wanted.offset);
        }
        entry->user_data = index;
        // Submission fails if the kernel is out of memory. The entry then stays queued, and the
        // next call submits it.
        io_uring_submit(&ring_);
    }

    std::size_t reap(std::span<completion> out) noexcept override {
        enable();
        if (io_uring_sq_ready(&ring_) > 0) {
            io_uring_submit(&ring_);
        }
        std::size_t taken = 0;
        while (taken < out.size() && !refused_.empty()) {
            out[taken++] = refused_.back();
            refused_.pop_back();
        }
        io_uring_cqe* entry = nullptr;
        while (taken < out.size() && io_uring_peek_cqe(&ring_, &entry) == 0) {
            if (const auto done = consume(entry)) {
                out[taken++] = *done;
            }
        }
        return taken;
    }

    void wait(std::chrono::nanoseconds timeout) noexcept override {
        enable();
        const auto deadline = std::chrono::steady_clock::now() + timeout;
        while (!has_completion() && !woken_.lower()) {
            const auto left = deadline - std::chrono::steady_clock::now();
            if (left <= std::chrono::nanoseconds::zero()) {
                return;
            }
            // The kernel counts a sleep in io_uring as iowait, even if only the eventfd is read.
            if (free_.size() == flight_.size()) {
                woken_.sleep(left);
            } else {
                woken_.sleep_elsewhere([&] { sleep(left); });
            }
        }
    }

    bool is_uring() const noexcept override { return true; }

    void wake() noexcept override {
        if (woken_.raise()) {
            const std::uint64_t one = 1;
            [[maybe_unused]] const auto written = write(eventfd_, &one, sizeof one);
        }
    }

  private:
    struct in_flight {
        std::uint64_t tag = 0;
        unsigned size_bytes = 0;
        bool is_write = false;
    };

    void enable() noexcept {
        if (!enabled_) {
            // liburing 2.3 declares io_uring_enable_rings(3) but does not export it, so this
            // function makes the system call directly.
            syscall(SYS_io_uring_register, ring_.ring_fd, IORING_REGISTER_ENABLE_RINGS, nullptr, 0);
            enabled_ = true;
        }
    }

    std::optional<completion> consume(io_uring_cqe* entry) noexcept {
        const std::uint64_t token = entry->user_data;
        const int outcome = entry->res;
        io_uring_cqe_seen(&ring_, entry);
        if (token == wake_token) {
            listening_ = false;
            return std::nullopt;
        }
        const auto index = static_cast<unsigned>(token);
        const in_flight& ended = flight_[index];
        free_.push_back(index);
        if (outcome < 0) {
            return completion{ended.tag, ended.is_write ? error_of_write(-outcome) : -outcome};
        }
        return completion{ended.tag, static_cast<unsigned>(outcome) == ended.size_bytes ? 0 : EIO};
    }

    // Whether an I/O has completed. Consumes any eventfd completions queued before it.
    bool has_completion() noexcept {
        io_uring_cqe* entry = nullptr;
        while (refused_.empty() && io_uring_peek_cqe(&ring_, &entry) == 0) {
            if (entry->user_data != wake_token) {
                return true;
            }
            consume(entry);
        }
        return !refused_.empty();
    }

    void sleep(std::chrono::nanoseconds longest) noexcept {
        if (!listening_) {
            if (io_uring_sqe* entry = io_uring_get_sqe(&ring_)) {
                io_uring_prep_read(entry, eventfd_, &ignored_count, sizeof ignored_count, 0);
                entry->user_data = wake_token;
                listening_ = true;
            }
        }
        const auto whole = std::chrono::duration_cast<std::chrono::seconds>(longest);
        __kernel_timespec limit{whole.count(), (longest - whole).count()};
        io_uring_cqe* entry = nullptr;
        io_uring_submit_and_wait_timeout(&ring_, &entry, 1, &limit, nullptr);
    }

    std::shared_ptr<const open_file> file_;
    io_uring ring_;
    int eventfd_;
    std::uint32_t block_bytes_;
    bool enabled_ = false;
    bool listening_ = false;  // a read from the eventfd is in flight
    std::vector<in_flight> flight_;
    std::vector<unsigned> free_;       // indexes of the free entries in flight_
    std::vector<completion> refused_;  // results of invalid requests, not passed to the kernel
    wake_flag woken_;
};

}  // namespace

std::unique_ptr<queue> make_uring_queue(std::shared_ptr<const open_file> file, unsigned depth,
                                        std::uint32_t block_bytes) {
    // The eventfd is blocking, because io_uring immediately fails a read from a non-blocking
    // descriptor with EAGAIN. The read waits by polling in the kernel and occupies no thread.
    const int wake_fd = eventfd(0, EFD_CLOEXEC);
    if (wake_fd < 0) {
        return nullptr;
    }
    io_uring ring{};
    if (!open_ring(ring, depth + 1)) {
        close(wake_fd);
        return nullptr;
    }
    return std::make_unique<uring_queue>(std::move(file), ring, wake_fd, depth, block_bytes);
}

}  // namespace diskhb::device
