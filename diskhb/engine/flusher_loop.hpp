// SPDX-License-Identifier: BSD-3-Clause
// The flusher's loop (loop.hpp): keeps the send volume open for writing while we own our slot, and
// writes the farewell, a last table block with the state `stopped`, when the node stops.
#pragma once

#include <atomic>

#include "engine/loop.hpp"

namespace diskhb::engine {

class flusher_loop {
  public:
    explicit flusher_loop(const loop_resources& context) : context_(context) {}

    // Once `stopping` is true, it must remain true. The loop then exits after writing the farewell,
    // or without it if there is no volume to write to, but never while a write is in flight.
    turn step(bool stopping);

    // Whether the flusher has lost the volume and has not yet written to it again. Callable from
    // any thread.
    bool is_lost() const noexcept { return is_lost_.load(std::memory_order_relaxed); }
    // How the volume was last written; automatic before it is opened. Callable from any thread.
    io_backend backend() const noexcept { return backend_.load(std::memory_order_relaxed); }
    volume_state state() const { return state_.get(); }
    // Must be called only on the loop's own thread.
    bool is_open() const noexcept { return queue_ != nullptr; }

  private:
    bool open(ring_engine& engine);
    void close() noexcept;
    void lose(flusher& lost);
    void report(const volume_loss& loss);

    loop_resources context_;
    std::unique_ptr<device::queue> queue_;
    unsigned failed_attempts_ = 0;  // to write, since the last that succeeded
    std::uint64_t reopen_at_ns_ = 0;
    std::atomic<bool> is_lost_{false};
    std::atomic<io_backend> backend_{io_backend::automatic};
    shared_volume_state state_;
};

}  // namespace diskhb::engine
