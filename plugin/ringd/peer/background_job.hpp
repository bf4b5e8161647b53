// SPDX-License-Identifier: BSD-3-Clause
// Runs a function that may hang on a thread of its own, one call at a time. Nothing ever waits for
// that thread, so the function must own all that it uses. Not thread-safe.
#pragma once

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <functional>
#include <future>
#include <optional>
#include <thread>

namespace diskhb::ringd {

template <class Result>
class background_job {
  public:
    bool is_running() const noexcept { return result_.valid(); }

    // REQUIRES: !is_running().
    void start(std::function<Result()> work) {
        std::packaged_task<Result()> task(std::move(work));
        result_ = task.get_future();
        try {
            std::thread([task = std::move(task)]() mutable {
                // It must not take the processor from the cluster.
                const sched_param ordinary{};
                (void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &ordinary);
                (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), 0);
                task();
            }).detach();
        } catch (const std::system_error&) {
            result_ = {};
        }
    }

    // Returns the result once. A function that throws has none.
    std::optional<Result> take() {
        if (!is_running() ||
            result_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
            return std::nullopt;
        }
        try {
            return result_.get();
        } catch (const std::exception&) {
            return std::nullopt;
        }
    }

  private:
    std::future<Result> result_;
};

}  // namespace diskhb::ringd
