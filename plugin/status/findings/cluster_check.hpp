// SPDX-License-Identifier: BSD-3-Clause
// Joins the findings of all nodes to one level, and prints them. Pure functions; thread-safe.
#pragma once

#include "plugin/status/findings/protection.hpp"

namespace diskhb::status {

struct cluster_check {
    cluster_state state;
    std::vector<finding> findings;  // sorted by severity
    control::cluster_check_output own{};

    bool is_fine() const { return state.level == protection::full; }
};

// The present, and the next reboot by the checks in the notes: of this node, or of all members.
cluster_check judge_all(const health::cluster_picture& picture, bool with_others);

control::cluster_check_output output_of(const cluster_check& check);
std::string to_text(const cluster_check& check, bool with_notes);

// The exit code and the line of a monitoring plugin.
std::pair<int, std::string> for_nagios(const cluster_check& check);

}  // namespace diskhb::status
