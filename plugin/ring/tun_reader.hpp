// SPDX-License-Identifier: BSD-3-Clause
// A thread that reads packets from a TUN or a socket until it is stopped. It blocks only while
// waiting for packets.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <thread>

#include "plugin/ring/tun_device.hpp"

namespace diskhb::ringd {

class tun_reader {
  public:
    struct handlers {
        std::function<void(std::span<const std::byte> packet)> on_packet;
        std::function<void()> on_error;  // a read failed; it is retried
    };

    struct priority {
        int realtime = 0;  // see realtime_thread
        int niceness = 0;  // not 0: the thread is ordinary, and adds this to its nice value
    };

    // `fd` must be non-blocking, return one packet per read, and outlive the reader. Throws
    // setup_error.
    tun_reader(std::string name, int fd);
    ~tun_reader();  // calls stop()
    tun_reader(const tun_reader&) = delete;
    tun_reader& operator=(const tun_reader&) = delete;

    // Call once. The handlers run on the reader's thread and must not throw.
    void start(handlers call, priority wanted);
    // Stops the reader thread immediately.
    void stop();

  private:
    void read_packets(priority wanted) noexcept;
    // Returns false if the TUN has no packet waiting, or has failed.
    bool read_one() noexcept;

    const std::string name_;
    const int fd_;
    owned_fd stop_event_;
    handlers call_;
    // Set by stop() before it wakes the reader.
    std::atomic<bool> stopping_{false};
    // Whether the last read failed. The reader then pauses briefly before it tries again. Used only
    // on the reader's thread.
    bool failing_ = false;
    std::unique_ptr<std::byte[]> buffer_;
    std::thread thread_;
};

}  // namespace diskhb::ringd
