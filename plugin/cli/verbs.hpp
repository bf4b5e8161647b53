// SPDX-License-Identifier: BSD-3-Clause
// The verbs of the diskhb command. To add a verb, write NAME_verb.cpp, declare its function
// add_NAME() in NAME_verb.hpp, and call it in verbs.cpp. Those below have no header.
#pragma once

#include <vector>

#include "plugin/command/verb.hpp"

namespace diskhb::cli {

verb add_format(CLI::App& app);
verb add_info(CLI::App& app);
verb add_dump(CLI::App& app);
verb add_slot(CLI::App& app);
verb add_status(CLI::App& app);
verb add_ping(CLI::App& app);
verb add_measure(CLI::App& app);
verb add_verdict(CLI::App& app);
verb add_metrics(CLI::App& app);
verb add_top(CLI::App& app);
verb add_setup(CLI::App& app);
verb add_maintenance(CLI::App& app);
verb add_copy(CLI::App& app);
verb add_watch(CLI::App& app);
verb add_drill(CLI::App& app);
verb add_report(CLI::App& app);
verb add_capture(CLI::App& app);
verb add_quorum(CLI::App& app);

// Adds all verbs.
std::vector<verb> add_verbs(CLI::App& app);

}  // namespace diskhb::cli
