// SPDX-License-Identifier: BSD-3-Clause
// The message service: keeps the outstanding messages for each peer, queues their pieces, resends
// pieces that the peer's acknowledgements show to be lost, and reassembles incoming messages.
// send_window decides what is lost. Callable from any thread unless stated otherwise.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "base/clock.hpp"
#include "base/priority_mutex.hpp"
#include "engine/message_window.hpp"
#include "engine/receive_queue.hpp"
#include "engine/send_queue.hpp"
#include "log/counters.hpp"

namespace diskhb::engine {

struct message_options {
    std::uint16_t slots = 0;
    std::size_t window_bytes = 0;  // per peer; 0 disables the message service
    // Maximum total size of the pieces in flight to one peer. Small enough that messages alone
    // never overwrite a part of our log that the peer has not read yet.
    std::size_t flight_bytes = 0;
    // Messages can be exchanged with these peers only. Each peer requires memory for two windows
    // and one message.
    std::vector<format::slot_index> peers;
    // The node id that receive() reports for the peer in a slot.
    std::function<std::uint32_t(format::slot_index)> node_of;
};

class message_service {
  public:
    message_service(const message_options& options, send_queue& queue, log::counters& counts,
                    const clock& time);
    ~message_service();

    // Call when our incarnation has changed; `our_incarnation` is 0 if we have none. Discards all
    // outstanding and partially assembled messages. Must always be called by the same thread;
    // receivers' threads may be running the functions below at the same time.
    void restart(std::uint64_t our_incarnation) noexcept;

    // Errors: window_shut, not_reachable (the peer has never been seen, or we have
    // not joined), no_such_node.
    boost::system::error_code send(format::slot_index to, std::span<const std::byte> payload,
                                   bool may_be_running = true) noexcept;
    result<received> receive(std::span<std::byte> into, std::chrono::nanoseconds timeout) noexcept {
        return inbox_.take(into, timeout);
    }
    void close() noexcept { inbox_.close(); }

    // Called on the flusher's thread; see send_observer.
    void on_left_queue(format::slot_index to) noexcept;
    void on_written(std::uint64_t end_sequence) noexcept;

    // Called on the thread of the receiver that reads this peer, and therefore concurrently for
    // different peers, but never for the same one.
    void on_peer_block(format::slot_index peer, std::uint64_t incarnation,
                       const format::acknowledgement& of_us) noexcept;
    // Returns true if the piece was accepted and an acknowledgement is due.
    bool on_piece(format::slot_index from, std::span<const std::byte> piece) noexcept;
    std::uint64_t wanted_from(format::slot_index peer) const noexcept;

    std::size_t memory_bytes() const noexcept;

  private:
    struct outbox;
    struct assembly;

    void keep(outbox& box, std::span<const std::byte> part, std::uint32_t flags,
              std::size_t message_bytes) noexcept;
    void send_waiting(format::slot_index to, outbox& box) noexcept;
    void go_back(outbox& box, std::uint64_t now_ns) noexcept;
    bool assemble(format::slot_index from, assembly& whole, std::uint32_t flags,
                  std::size_t message_bytes, std::span<const std::byte> part) noexcept;

    message_options options_;
    send_queue* queue_;
    log::counters* counts_;
    const clock* clock_;
    std::atomic<std::uint64_t> our_incarnation_{0};  // changed only under lock_
    mutable priority_mutex lock_;                    // guards outboxes_
    std::vector<std::unique_ptr<outbox>> outboxes_;  // indexed by slot; null if not a peer
    // Indexed by slot. Each has its own lock, taken by the peer's receiver thread and by
    // restart(). Lock order: lock_ first.
    std::vector<std::unique_ptr<assembly>> assemblies_;
    receive_queue inbox_;
};

}  // namespace diskhb::engine
