// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

namespace diskhb::daemon {

// What the host has refused this process, for its status. Changed only before other threads start.
inline std::vector<std::string>& limitations() {
    static std::vector<std::string> lines;
    return lines;
}

}  // namespace diskhb::daemon
