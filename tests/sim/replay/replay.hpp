// SPDX-License-Identifier: BSD-3-Clause
// Runs the inputs of a file of saved decisions through today's policy.
#pragma once

#include "decision_file.hpp"

namespace diskhb::replay {

struct replay_result {
    std::string title;
    std::vector<std::string> notes{};    // the members that only the file or only the policy has
    std::vector<std::string> reasons{};  // each change, with its time
    std::size_t steps = 0;
    std::chrono::nanoseconds length{0};
    std::size_t differing_steps = 0;
    std::vector<std::string> differences{};  // of the first such step
    std::string renewed{};                   // the file, with today's members and decisions
};

// Throws bad_file.
replay_result replay_file(std::string_view bytes);

// "alike", or where the decisions differ.
std::string verdict_of(const replay_result& result);

}  // namespace diskhb::replay
