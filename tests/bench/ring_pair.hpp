// SPDX-License-Identifier: BSD-3-Clause
// Two nodes on one volume, both in this process, and the bare device. Volumes have four slots:
// nodes 1 and 2 use two of them, and the bare device is measured in the logs of the other two. So
// the ring and the bare device can be measured in turn without stopping the nodes.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "device/block_device.hpp"
#include "diskhb/node.hpp"

namespace diskhb::bench {

struct ring_options {
    std::string volume;
    std::string backend = "automatic";  // automatic, uring or posix
    unsigned poll_hot_us = 20;
    unsigned poll_idle_us = 10000;
    unsigned hot_time_us = 2000;
    unsigned beat_ms = 100;
    std::size_t batch_bytes = 1 << 20;
    bool is_sealed = false;
};

// Called for each datagram that arrives at node 2, on the thread of node 2's receiver.
using on_datagram = std::function<void(std::span<const std::byte> payload)>;

// Formats the device or file, whatever it contains.
void make_volume(const std::string& path, std::uint16_t slots, std::uint64_t log_bytes,
                 bool is_sealed = false);

node_options options_for(const ring_options& settings, std::uint32_t id);

class ring_pair {
  public:
    // Starts both nodes and returns when they hear each other; throws setup_error if they do not
    // within 30 s.
    ring_pair(const ring_options& settings, on_datagram sink);
    node& sender() { return *sender_; }
    node& receiver() { return *receiver_; }

  private:
    std::unique_ptr<node> sender_;
    std::unique_ptr<node> receiver_;
};

// Synchronous I/O on the raw device with pread(2) and pwrite(2), bypassing the engine.
// Not thread-safe.
class bare_device {
  public:
    static constexpr std::size_t transfer_bytes_max = 1 << 20;

    // Uses the log of the slot with this index, 2 or 3. Throws setup_error.
    bare_device(const std::string& volume, std::uint16_t slot);
    ~bare_device();
    bare_device(const bare_device&) = delete;
    bare_device& operator=(const bare_device&) = delete;
    // Transfers at a running offset, which wraps at the end of the log. Throws setup_error.
    void write(std::size_t bytes);
    void read(std::size_t bytes);
    std::span<std::byte> buffer() noexcept { return buffer_.span(); }  // of all transfers
    // These transfer the first 4 KiB of the log, which begin with the number.
    void write_stamp(std::uint64_t stamp);
    std::uint64_t read_stamp();

  private:
    off_t next_offset(std::size_t bytes) noexcept;
    void check(ssize_t moved, std::size_t bytes) const;

    std::string volume_;
    device::aligned_buffer buffer_;
    std::uint64_t room_offset_ = 0;
    std::uint64_t room_bytes_ = 0;
    std::uint64_t position_ = 0;
    int fd_ = -1;
};

}  // namespace diskhb::bench
