// SPDX-License-Identifier: BSD-3-Clause
// The loops that a node's threads run, independent of the threads themselves. Each step of a loop
// opens the volume if necessary, steps the flusher or the receiver, closes a lost volume, and
// returns the latest time for the next step. The loops are driven by the node's threads or by a
// simulator.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "base/priority_mutex.hpp"
#include "diskhb/statistics.hpp"
#include "engine/engine_holder.hpp"
#include "engine/volume_opener.hpp"

namespace diskhb::engine {

// Wakes the thread that runs a loop. That thread waits on its device queue if it has one.
class loop_waker : public waker {
  public:
    // Sets the queue to wait on; null for none. The queue must remain valid until the next call.
    virtual void use(device::queue* queue) noexcept = 0;
};

struct turn {
    std::uint64_t next_ns = 0;  // when to run the next step, unless woken earlier
    bool has_ended = false;
};

// Provided by the loop's owner; all of these objects must outlive the loop.
struct loop_resources {
    engine_holder* engine = nullptr;
    volume_opener* opener = nullptr;
    std::shared_ptr<loop_waker> waker;
    const clock* time = nullptr;
    log::counters* counts = nullptr;
};

// The state of a loop's volume.
struct volume_state {
    ring_state state = ring_state::waiting_for_volume;
    std::string error;  // one line; empty if there is no error
    int io_errno = 0;   // errno if `error` is a device error
    std::string uuid;   // uuid of the most recently accepted volume
};

// Holds a volume_state that any thread may read and change.
class shared_volume_state {
  public:
    volume_state get() const {
        const std::lock_guard guard(lock_);
        return state_;
    }
    // `stopped` is final: a thread that is still hanging in device I/O cannot change it later.
    void set(ring_state state, std::string error, int io_errno = 0) {
        const std::lock_guard guard(lock_);
        if (state_.state == ring_state::stopped) {
            return;
        }
        state_.state = state;
        state_.error = std::move(error);
        state_.io_errno = io_errno;
    }
    void set_uuid(std::string uuid) {
        const std::lock_guard guard(lock_);
        state_.uuid = std::move(uuid);
    }

  private:
    mutable priority_mutex lock_;
    volume_state state_;
};

}  // namespace diskhb::engine
