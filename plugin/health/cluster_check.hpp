// SPDX-License-Identifier: BSD-3-Clause
// `diskhb check`: joins the findings of all nodes, and prints them. Pure functions; thread-safe.
#pragma once

#include "plugin/health/protection.hpp"

namespace diskhb::cli {

struct cluster_check {
    cluster_state state;
    std::vector<finding> findings;  // sorted by severity
    std::uint32_t conf_digest = 0;

    bool is_fine() const;
};

// Adds the findings of the other members, or that they have not sent any.
void add_other_nodes(cluster_check& check, const cluster_picture& picture);

control::cluster_check_output output_of(const cluster_check& check);
std::string to_text(const cluster_check& check);

// The exit code and the line of a monitoring plugin.
std::pair<int, std::string> for_nagios(const cluster_check& check);

}  // namespace diskhb::cli
