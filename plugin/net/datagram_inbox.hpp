// SPDX-License-Identifier: BSD-3-Clause
// Accepts datagrams from other daemons on the engine's threads, and passes them to the main loop.
// The number of queued datagrams is limited.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <span>

namespace diskhb::net {

class datagram_inbox {
  public:
    using handler = std::function<void(std::uint32_t from, std::span<const std::byte> bytes)>;

    // `take` is called on the loop's thread. The inbox must exist as long as the loop runs or put()
    // may be called.
    datagram_inbox(boost::asio::io_context& loop, unsigned waiting_most, handler take)
        : loop_(loop), waiting_most_(waiting_most), take_(std::move(take)) {}

    // Copies the bytes. Drops the datagram if waiting_most others are already waiting, or if memory
    // runs out. Callable from any thread; neither blocks nor throws.
    void put(std::uint32_t from, std::span<const std::byte> bytes) noexcept;

  private:
    boost::asio::io_context& loop_;
    const unsigned waiting_most_;
    const handler take_;
    std::atomic<unsigned> waiting_{0};
};

}  // namespace diskhb::net
