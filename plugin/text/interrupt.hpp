// SPDX-License-Identifier: BSD-3-Clause
// Lets a signal end a verb early, so that the verb can still print the results that it already has.
// Applies to the whole process.
#pragma once

#include <atomic>
#include <csignal>
#include <initializer_list>

namespace diskhb::cli {

// Set by the signal handler, on any thread.
inline std::atomic<bool> interrupted{false};
static_assert(std::atomic<bool>::is_always_lock_free);  // required in a signal handler

// Does not set SA_RESTART, so that a signal also interrupts a blocking call with EINTR.
inline void catch_signals(std::initializer_list<int> signals) noexcept {
    struct sigaction action{};
    action.sa_handler = [](int) { interrupted = true; };
    for (const int each : signals) {
        (void)sigaction(each, &action, nullptr);
    }
}

}  // namespace diskhb::cli
