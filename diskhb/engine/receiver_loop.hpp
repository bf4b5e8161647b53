// SPDX-License-Identifier: BSD-3-Clause
// The receive loop of one area (loop.hpp). Area 0 is the send volume, where our slot
// is watched; the others are replicas from which peers are read. Each loop hangs, fails
// and recovers independently.
#pragma once

#include <functional>

#include "engine/loop.hpp"

namespace diskhb::engine {

class receiver_loop {
  public:
    // `on_change` is called when the engine has been built or our incarnation has begun or ended,
    // so that the other loops can react.
    receiver_loop(const loop_resources& context, std::size_t area, std::function<void()> on_change);

    // Once `stopping` is true, it must remain true. The loop then exits as soon as no
    // read is in flight.
    turn step(bool stopping);

    // Callable from any thread.
    volume_state state() const { return state_.get(); }
    void on_stopped() { state_.set(ring_state::stopped, {}); }
    // Must be called only on the loop's own thread.
    bool is_open() const noexcept { return queue_ != nullptr; }

  private:
    bool open();
    boost::system::error_code accept(const opened_queue& opened);
    void close() noexcept;
    void watch_slot();
    void lose(const volume_loss& loss);
    void report(const boost::system::error_code& error, const std::string& detail = {});
    turn finish();
    ring_state missing() const noexcept;
    turn after(std::uint64_t pause_ns) const noexcept {
        return {context_.time->now_ns() + pause_ns, false};
    }

    loop_resources context_;
    std::size_t area_;
    std::function<void()> on_change_;
    std::unique_ptr<device::queue> queue_;
    bool was_open_ = false;
    shared_volume_state state_;
};

}  // namespace diskhb::engine
