// SPDX-License-Identifier: BSD-3-Clause
// The receive buffer: datagrams or messages waiting for a client to receive them. A ring buffer of
// records, each with a sender and a payload, allocated at construction.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <span>

#include "base/priority_mutex.hpp"
#include "diskhb/node.hpp"
#include "engine/byte_circle.hpp"

namespace diskhb::engine {

class receive_queue {
  public:
    // With capacity_bytes 0, every put() fails and every take() returns closed.
    explicit receive_queue(std::size_t capacity_bytes);

    // Returns false if there is no room or the queue is closed. Callable from any thread.
    bool put(std::uint32_t from, std::span<const std::byte> payload) noexcept;

    // Errors: timed_out, closed, too_long (the record stays in the queue). Callable
    // from any thread.
    result<received> take(std::span<std::byte> into, std::chrono::nanoseconds timeout) noexcept;

    // Wakes all threads waiting in take(); queued records can still be taken.
    void close() noexcept;

    std::size_t memory_bytes() const noexcept { return records_.capacity(); }

  private:
    struct record_header {
        std::uint32_t from = 0;
        std::uint32_t size = 0;
    };

    byte_circle records_;
    priority_mutex lock_;
    std::condition_variable changed_;
    bool closed_ = false;
};

}  // namespace diskhb::engine
