// SPDX-License-Identifier: BSD-3-Clause
// The results of a fire drill, as text and for --json. Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/control/cluster_output.hpp"
#include "plugin/drill/drill_script.hpp"
#include "plugin/drill/findings/drill_check.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::cli {

std::string checks_text(const std::vector<finding>& checks);
std::vector<control::drill_check_output> checks_output(const std::vector<finding>& checks);

// For example "1300 ms"; "-" if nothing was detected.
std::string detection_text(const std::optional<std::uint32_t>& ms);
std::string result_text(const drill::drill_result& result, const watch::node_names& names);
control::drill_result_output output_of(const drill::drill_result& result,
                                       const watch::node_names& names);
// One line without a line feed; empty if there are no connections.
std::string connections_text(const std::vector<control::drill_connection>& connections);

}  // namespace diskhb::cli
