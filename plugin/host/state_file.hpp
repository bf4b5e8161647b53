// SPDX-License-Identifier: BSD-3-Clause
// Reads what the daemons leave in /var/lib/diskhb. Their account may put anything there, the reader
// may be root, and the disk may hang. Thread-safe.
#pragma once

#include <pthread.h>

#include <future>
#include <memory>
#include <string>
#include <system_error>
#include <thread>

namespace diskhb::host {

inline constexpr const char* state_folder = "/var/lib/diskhb";

struct state_file {
    std::string content;
    int error = 0;        // as errno, if it was not read
    std::string problem;  // likewise, as the end of a sentence about the file
    bool is_cut = false;  // `content` is only its begin
};

// Neither `folder` nor the file may be a link, and the file must be a regular one.
state_file read_state_file(const std::string& folder, const std::string& name,
                           std::size_t bytes_max);

// Runs `work` on a thread that nobody joins, so the caller can give it up. It must own its data.
template <class Work>
auto in_background(const char* thread_name, Work work) {
    const auto task = std::make_shared<std::packaged_task<decltype(work())()>>(std::move(work));
    auto result = task->get_future();
    try {
        std::thread([task, thread_name] {
            (void)pthread_setname_np(pthread_self(), thread_name);
            (*task)();
        }).detach();
    } catch (const std::system_error&) {
        (*task)();  // there is no thread to be had
    }
    return result;
}

}  // namespace diskhb::host
