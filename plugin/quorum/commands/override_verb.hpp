// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum override: quorum for the running nodes, on the word that all others are off.
#pragma once

#include <string>
#include <vector>

namespace diskhb::quorumd {

struct override_command {
    std::string config;
    std::string socket;
    std::vector<std::string> powered_off;  // names or ids
    double timeout_s = 0;
    bool apply = false;
    bool local = false;
    bool json = false;
};

// Returns the exit code, or throws setup_error.
int run_override(const override_command& command);

}  // namespace diskhb::quorumd
