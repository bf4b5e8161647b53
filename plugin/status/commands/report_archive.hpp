// SPDX-License-Identifier: BSD-3-Clause
// A report as text and as an archive. Names and texts come from other nodes, and are untrusted.
// Pure functions; thread-safe.
#pragma once

#include <ctime>
#include <string>
#include <vector>

#include "plugin/control/report_output.hpp"

namespace diskhb::cli {

// All parts of a node, each below a heading.
std::string parts_text(const control::report_node& node);
// One line for each node or part that is missing; empty if the report is complete.
std::string missing_text(const std::vector<control::report_node>& nodes);
// A tar archive with FOLDER/summary.txt, FOLDER/sources.txt and FOLDER/NODE/PART. `at`: the time of
// the files.
std::string report_archive(const std::string& folder,
                           const std::vector<control::report_node>& nodes, std::time_t at);

}  // namespace diskhb::cli
