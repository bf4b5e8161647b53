// SPDX-License-Identifier: BSD-3-Clause
// Waits for a state of the cluster, and shows the reason. Thread-safe.
#pragma once

#include <fmt/core.h>

#include <chrono>
#include <functional>
#include <string>
#include <thread>

namespace diskhb::cli {

// Calls `obstacle` until it returns an empty text or the timeout has passed, and returns its last
// text. If `is_shown`, a longer wait prints each new text on stderr.
inline std::string wait_while(std::chrono::seconds timeout, bool is_shown,
                              const std::function<std::string()>& obstacle) {
    using std::chrono::milliseconds;
    const auto began = std::chrono::steady_clock::now();
    std::string shown;
    while (true) {
        auto text = obstacle();
        const auto waited = std::chrono::steady_clock::now() - began;
        if (text.empty() || waited >= timeout) {
            return text;
        }
        if (waited >= milliseconds(1500) && text != shown && is_shown) {
            fmt::print(stderr, "waiting: {}\n", text);
            shown = text;
        }
        std::this_thread::sleep_for(milliseconds(300));
    }
}

}  // namespace diskhb::cli
