// SPDX-License-Identifier: BSD-3-Clause
// Real-time scheduling (SCHED_RR, sched(7)) for a thread that carries packets, within a cpu_budget.
// Only that thread may use the object.
#pragma once

#include "base/cpu_budget.hpp"

namespace diskhb {

class realtime_thread {
  public:
    // `priority`: 1 .. 99, or 0 to leave the thread as it is. A thread that lacks the permission
    // also stays as it is. Threads and processes that it starts inherit the priority.
    explicit realtime_thread(int priority) noexcept;

    bool is_realtime() const noexcept { return is_realtime_; }

    // Call in each turn of the thread's loop, without holding a lock. Sleeps if a real-time thread
    // has used up its budget.
    void keep_budget() noexcept;
    // See cpu_budget; always 0 for an ordinary thread.
    std::uint64_t shortest_wait_ns() const noexcept { return budget_.shortest_wait_ns(); }

  private:
    bool is_realtime_ = false;
    cpu_budget budget_;
};

}  // namespace diskhb
