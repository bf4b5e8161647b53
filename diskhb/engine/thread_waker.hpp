// SPDX-License-Identifier: BSD-3-Clause
// Lets an engine thread sleep and be woken: it waits on its device queue if it has one, otherwise
// on a condition variable. wait() and use() must be called only by that thread; wake() may be
// called by any thread. A wake() between two calls to wait() makes the second one return
// immediately, unless use() has set a queue in between: the thread must therefore check for work
// between use() and wait().
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>

#include "base/priority_mutex.hpp"
#include "engine/loop.hpp"

namespace diskhb::engine {

class thread_waker final : public loop_waker {
  public:
    void use(device::queue* queue) noexcept override {
        const std::lock_guard guard(lock_);
        queue_ = queue;
    }

    void wait(std::chrono::nanoseconds timeout) noexcept {
        if (queue_ != nullptr) {  // no lock needed: only this thread changes queue_
            queue_->wait(timeout);
            return;
        }
        std::unique_lock<std::mutex> guard(lock_);
        changed_.wait_for(guard, timeout, [this] { return woken_; });
        woken_ = false;
    }

    void wake() noexcept override {
        const std::lock_guard guard(lock_);
        woken_ = true;
        if (queue_ != nullptr) {
            queue_->wake();
        } else {
            changed_.notify_one();
        }
    }

  private:
    priority_mutex lock_;
    std::condition_variable changed_;
    device::queue* queue_ = nullptr;
    bool woken_ = false;
};

}  // namespace diskhb::engine
