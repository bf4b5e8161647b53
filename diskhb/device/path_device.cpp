// SPDX-License-Identifier: BSD-3-Clause
// Access to device nodes and regular files. Determines their size and block size with BLKGETSIZE64,
// BLKSSZGET, fstat(2) and STATX_DIOALIGN (statx(2)).
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fs.h>
#include <linux/stat.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstdlib>
#include <new>

#include "device/block_device.hpp"
#include "device/claim.hpp"
#include "device/exclusive_hold.hpp"
#include "device/open_file.hpp"
#include "device/posix_queue.hpp"
#include "device/process_queue.hpp"
#include "device/uring_queue.hpp"

namespace diskhb::device {
namespace {

constexpr unsigned depth_max = 64;
constexpr std::uint32_t file_block_bytes = 4096;
constexpr std::size_t buffer_alignment_bytes = 65536;

boost::system::error_code system_error(int error) noexcept {
    return {error, boost::system::system_category()};
}

struct device_size {
    std::uint64_t size_bytes = 0;
    std::uint32_t block_bytes = 0;
};

result<device_size> measure_block_device(int fd) noexcept {
    std::uint64_t size_bytes = 0;
    int sector_bytes = 0;
    if (ioctl(fd, BLKGETSIZE64, &size_bytes) != 0 || ioctl(fd, BLKSSZGET, &sector_bytes) != 0) {
        return system_error(errno);
    }
    if (sector_bytes <= 0 || !std::has_single_bit(static_cast<unsigned>(sector_bytes))) {
        return system_error(EINVAL);
    }
    return device_size{size_bytes, static_cast<std::uint32_t>(sector_bytes)};
}

// Uses the raw system call because glibc 2.36 does not define the STATX_DIOALIGN fields yet.
// Kernels before 6.1 and some file systems do not report the alignment; 4096 bytes are then
// assumed.
result<std::uint32_t> direct_io_alignment(int fd) noexcept {
    struct statx facts{};
    const long outcome = syscall(SYS_statx, fd, "", AT_EMPTY_PATH, STATX_DIOALIGN, &facts);
    if (outcome != 0 || (facts.stx_mask & STATX_DIOALIGN) == 0) {
        return file_block_bytes;
    }
    if (facts.stx_dio_offset_align == 0) {
        return system_error(EINVAL);
    }
    return std::bit_ceil(std::max(facts.stx_dio_offset_align, facts.stx_dio_mem_align));
}

result<device_size> measure(int fd) noexcept {
    struct stat facts{};
    if (fstat(fd, &facts) != 0) {
        return system_error(errno);
    }
    if (S_ISBLK(facts.st_mode)) {
        return measure_block_device(fd);
    }
    if (!S_ISREG(facts.st_mode)) {
        return system_error(ENOTBLK);
    }
    const auto block_bytes = direct_io_alignment(fd);
    if (!block_bytes) {
        return block_bytes.error();
    }
    return device_size{static_cast<std::uint64_t>(facts.st_size), *block_bytes};
}

bool is_block_device(int fd) noexcept {
    struct stat facts{};
    return fstat(fd, &facts) == 0 && S_ISBLK(facts.st_mode);
}

// Block devices are identified by their device number and, because these numbers are reused, by the
// kernel's disk sequence number (Linux 5.15).
device_place place_of(int fd) noexcept {
    struct stat facts{};
    if (fstat(fd, &facts) != 0) {
        return {};
    }
    if (!S_ISBLK(facts.st_mode)) {
        return {facts.st_dev, facts.st_ino};
    }
    std::uint64_t sequence = 0;
    if (ioctl(fd, BLKGETDISKSEQ, &sequence) != 0) {
        sequence = 0;
    }
    return {facts.st_rdev, sequence};
}

// Always false for a regular file.
bool is_set_read_only(int fd) noexcept {
    int is_read_only = 0;
    return ioctl(fd, BLKROGET, &is_read_only) == 0 && is_read_only != 0;
}

// open(2) fails with EACCES if permissions are missing, but on some kernels also if the device is
// read-only. Returns EROFS if the device is read-only, otherwise `error`.
int error_of_open(const std::string& path, int error) noexcept {
    const int fd =
        error == EACCES ? ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK) : -1;
    if (fd < 0) {
        return error;
    }
    const bool is_read_only = is_set_read_only(fd);
    close(fd);
    return is_read_only ? EROFS : error;
}

class path_device final : public block_device {
  public:
    path_device(std::shared_ptr<open_file> file, const device_size& geometry, backend how)
        : file_(std::move(file)), geometry_(geometry), how_(how) {}

    device_place place() const noexcept override { return place_of(file_->fd()); }
    std::uint64_t size_bytes() const noexcept override { return geometry_.size_bytes; }
    std::uint32_t block_bytes() const noexcept override { return geometry_.block_bytes; }
    int fd() const noexcept { return file_->fd(); }
    void keep(owned_fd other) noexcept { file_->keep(std::move(other)); }

    std::unique_ptr<queue> make_queue(unsigned depth) override {
        depth = std::clamp(depth, 1U, depth_max);
        const bool wants_uring =
            how_ == backend::uring || (how_ != backend::posix && is_block_device(file_->fd()));
        if (wants_uring) {
            if (auto ring = make_uring_queue(file_, depth, geometry_.block_bytes)) {
                return ring;
            }
            if (how_ == backend::abandonable && depth == 1) {
                return make_process_queue(file_, geometry_.block_bytes);
            }
        }
        return make_posix_queue(file_, depth, geometry_.block_bytes);
    }

  private:
    std::shared_ptr<open_file> file_;
    device_size geometry_;
    backend how_;
};

}  // namespace

open_file::~open_file() { close(fd_); }

result<std::unique_ptr<block_device>> path_source::open() {
    // Check the type before opening: opening a FIFO blocks, and opening some character devices
    // (watchdog, tape) has side effects.
    struct stat facts{};
    if (stat(path_.c_str(), &facts) != 0) {
        return system_error(errno);
    }
    if (!S_ISBLK(facts.st_mode) && !S_ISREG(facts.st_mode)) {
        return system_error(ENOTBLK);
    }
    const int how = mode_ == access::read_only ? O_RDONLY : O_RDWR;
    const int fd = ::open(path_.c_str(), how | O_DIRECT | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) {
        const int error = errno;
        const bool is_written = mode_ == access::read_write && S_ISBLK(facts.st_mode);
        return system_error(is_written ? error_of_open(path_, error) : error);
    }
    auto file = std::make_shared<open_file>(fd);
    // Some kernels allow opening a read-only device for writing and only fail the writes.
    if (mode_ == access::read_write && is_set_read_only(fd)) {
        return system_error(EROFS);
    }
    const auto geometry = measure(fd);
    if (!geometry) {
        return geometry.error();
    }
    return std::unique_ptr<block_device>(
        std::make_unique<path_device>(std::move(file), *geometry, how_));
}

boost::system::error_code claim(block_device& device, std::uint64_t offset,
                                std::uint64_t bytes) noexcept {
    const auto* const file = dynamic_cast<const path_device*>(&device);
    if (file == nullptr) {
        return {};
    }
    struct flock range{};  // F_OFD_SETLK requires l_pid to be 0
    range.l_type = F_WRLCK;
    range.l_whence = SEEK_SET;
    range.l_start = static_cast<off_t>(offset);
    range.l_len = static_cast<off_t>(bytes);
    const bool is_taken =
        fcntl(file->fd(), F_OFD_SETLK, &range) != 0 && (errno == EAGAIN || errno == EACCES);
    return is_taken ? system_error(EBUSY) : boost::system::error_code();
}

bool may_hold_exclusively(dev_t number, const std::string& sys_root) {
    const auto folder =
        fmt::format("{}/dev/block/{}:{}/dm", sys_root, major(number), minor(number));
    return access(folder.c_str(), F_OK) == 0;
}

void hold_exclusively(block_device& device) {
    auto* const file = dynamic_cast<path_device*>(&device);
    struct stat facts{};
    if (file == nullptr || fstat(file->fd(), &facts) != 0 || !S_ISBLK(facts.st_mode) ||
        !may_hold_exclusively(facts.st_rdev, "/sys")) {
        return;
    }
    // The path may lead to another device by now. Read-only, so that closing it wakes no udev.
    const auto same = fmt::format("/proc/self/fd/{}", file->fd());
    file->keep(owned_fd(open(same.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC | O_NOCTTY)));
}

boost::system::error_code transfer(queue& on, const request& wanted,
                                   std::chrono::nanoseconds timeout) noexcept {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    on.submit(wanted);
    while (true) {
        std::array<completion, 1> done{};
        if (on.reap(done) == 1) {
            return done[0].error == 0 ? boost::system::error_code() : system_error(done[0].error);
        }
        const auto left = deadline - std::chrono::steady_clock::now();
        if (left <= std::chrono::nanoseconds::zero()) {
            return errc::timed_out;
        }
        on.wait(left);
    }
}

aligned_buffer::aligned_buffer(std::size_t bytes)
    : data_(static_cast<std::byte*>(::operator new(std::max<std::size_t>(bytes, 1),
                                                   std::align_val_t{buffer_alignment_bytes}))),
      bytes_(bytes) {
    std::fill_n(data_.get(), bytes_, std::byte{0});
}

void aligned_buffer::release::operator()(std::byte* data) const noexcept {
    ::operator delete(data, std::align_val_t{buffer_alignment_bytes});
}

}  // namespace diskhb::device
