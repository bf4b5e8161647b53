// SPDX-License-Identifier: BSD-3-Clause
// Runs a function that may hang on a thread of its own, one call at a time. Nothing waits for the
// end of that thread, so the function must own all that it uses. Not thread-safe.
#pragma once

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <functional>
#include <future>
#include <optional>
#include <thread>

#include "base/thread_name.hpp"

namespace diskhb::sensor {

// A job never has real-time priority.
enum class job_niceness { ordinary, of_daemon };

template <class Result>
class background_job {
  public:
    explicit background_job(const char* thread_name, job_niceness niceness = job_niceness::ordinary)
        : name_(thread_name), niceness_(niceness) {}

    bool is_running() const noexcept { return result_.valid(); }

    // REQUIRES: !is_running().
    void start(std::function<Result()> work) {
        std::packaged_task<Result()> task(std::move(work));
        result_ = task.get_future();
        try {
            std::thread([task = std::move(task), name = name_, niceness = niceness_]() mutable {
                name_this_thread(name);
                // It must not take the processor from the cluster.
                const sched_param ordinary{};
                (void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &ordinary);
                if (niceness == job_niceness::ordinary) {
                    (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), 0);
                }
                task();
            }).detach();
        } catch (const std::system_error&) {
            result_ = {};
        }
    }

    // Returns the result once. A function that throws has none.
    std::optional<Result> take(std::chrono::milliseconds wait = {}) {
        if (!is_running() || result_.wait_for(wait) != std::future_status::ready) {
            return std::nullopt;
        }
        try {
            return result_.get();
        } catch (const std::exception&) {
            return std::nullopt;
        }
    }

  private:
    const char* name_;
    job_niceness niceness_;
    std::future<Result> result_;
};

}  // namespace diskhb::sensor
