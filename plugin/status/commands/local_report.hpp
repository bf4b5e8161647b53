// SPDX-License-Identifier: BSD-3-Clause
// Collects this node's part of a report. Whatever may hang runs in a process of its own.
// Not thread-safe.
#pragma once

#include <chrono>
#include <string>

#include "plugin/control/report_output.hpp"

namespace diskhb::cli {

struct report_options {
    std::string config;   // diskhb.toml
    unsigned hours = 24;  // of logs
    unsigned timeout_s = 20;
    bool no_journal = false;    // leave no copy in the journal
    bool with_history = false;  // of the cluster; it loads Corosync, so only one node asks for it
};

// collect_local_report() takes at most this much longer than its timeout.
inline constexpr std::chrono::seconds journal_timeout{5};

control::report_node collect_local_report(const report_options& options);

}  // namespace diskhb::cli
