// SPDX-License-Identifier: BSD-3-Clause
// The interface for all device I/O: io_uring, pread/pwrite, or a simulated device. A device creates
// queues; each queue belongs to one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "diskhb/error.hpp"

namespace diskhb::device {

enum class operation : std::uint8_t { read, write };

// Offset, size and address of the buffer must be multiples of the device's block size. The queue
// owns the buffer from submit() until the completion has been reaped, however long that takes.
struct request {
    operation what = operation::read;
    std::uint64_t offset = 0;
    std::span<std::byte> buffer;  // not modified by a write
    std::uint64_t tag = 0;        // chosen by the caller, returned in the completion
};

// error: 0 or an errno; EIO for a short transfer, EROFS for a write to a read-only device.
struct completion {
    std::uint64_t tag = 0;
    int error = 0;
};

// One thread's access to the device; other threads may only call wake(). Destroying a queue does
// not wait for I/O in flight: the device may still access the buffers, so they must stay allocated
// until the process exits. Reap all completions first, or leak the buffers.
class queue {
  public:
    virtual ~queue() = default;
    queue() = default;
    queue(const queue&) = delete;
    queue& operator=(const queue&) = delete;

    // Starts an I/O. REQUIRES: fewer I/Os in flight than the queue's depth. A queue that uses
    // blocking system calls performs the I/O here, so its completion is available on return.
    virtual void submit(const request& wanted) noexcept = 0;
    // Stores the available completions in `out`, in any order, without waiting. Returns the number
    // stored.
    virtual std::size_t reap(std::span<completion> out) noexcept = 0;
    // Waits until a completion is available, until wake() is called, or for at most `timeout`.
    // Returns immediately if wake() was called since the last wait, so no wake-up is lost.
    virtual void wait(std::chrono::nanoseconds timeout) noexcept = 0;
    virtual void wake() noexcept = 0;
    virtual bool is_uring() const noexcept { return false; }
};

// Identifies the disk or file behind an open device: two values are equal only if they refer to the
// same disk or file. A disk that is removed and re-added gets a new value.
struct device_place {
    std::uint64_t device = 0;
    std::uint64_t number = 0;
    bool is_known() const noexcept { return device != 0 || number != 0; }
    bool operator==(const device_place&) const = default;
};

class block_device {
  public:
    virtual ~block_device() = default;
    // If the device cannot be identified, is_known() of the result is false.
    virtual device_place place() const noexcept { return {}; }
    virtual std::uint64_t size_bytes() const noexcept = 0;
    // The logical block size: offsets, sizes and addresses must be multiples of it.
    virtual std::uint32_t block_bytes() const noexcept = 0;
    // depth: maximum number of I/Os in flight, 1 .. 64. The queue may outlive the device object.
    virtual std::unique_ptr<queue> make_queue(unsigned depth) = 0;
};

// Opens a volume's device: at startup, and again each time the volume is lost.
class device_source {
  public:
    virtual ~device_source() = default;
    // May block like open(2). Errors: errno from open(2), fstat(2) or the device; EROFS if the
    // device is read-only but must be writable.
    virtual result<std::unique_ptr<block_device>> open() = 0;
    virtual std::string name() const = 0;  // the path, for log messages
};

// Performs a single I/O on a queue that has none in flight; for setup and tools only. After
// errc::timed_out the I/O is still in flight: keep the queue and the buffer until its completion
// has been reaped or the process exits.
boost::system::error_code transfer(queue& on, const request& wanted,
                                   std::chrono::nanoseconds timeout) noexcept;

// abandonable: like automatic, but a timeout holds without io_uring too (process_queue.hpp).
enum class backend { automatic, uring, posix, abandonable };

// A device node or a regular file, opened with O_DIRECT (EINVAL if the file system does not support
// it). backend::automatic selects io_uring for block devices if the kernel allows it, and
// pread/pwrite for files, for which io_uring would only hand the call to a kernel thread.
class path_source final : public device_source {
  public:
    enum class access { read_only, read_write };
    path_source(std::string path, access mode, backend how = backend::abandonable)
        : path_(std::move(path)), mode_(mode), how_(how) {}
    result<std::unique_ptr<block_device>> open() override;
    std::string name() const override { return path_; }

  private:
    std::string path_;
    access mode_;
    backend how_;
};

// A buffer for O_DIRECT: fixed size, zeroed, aligned to 64 KiB (the largest block size).
class aligned_buffer {
  public:
    explicit aligned_buffer(std::size_t bytes);
    std::span<std::byte> span() noexcept { return {data_.get(), bytes_}; }
    std::span<const std::byte> span() const noexcept { return {data_.get(), bytes_}; }
    std::size_t size() const noexcept { return bytes_; }

  private:
    struct release {
        void operator()(std::byte* data) const noexcept;
    };
    std::unique_ptr<std::byte[], release> data_;
    std::size_t bytes_;
};

}  // namespace diskhb::device
