// SPDX-License-Identifier: BSD-3-Clause
// Reads the history of Pacemaker's fencer. Pacemaker 2.1 and 3.0.1 have no function for it in
// common, so it comes from stonith_admin(8). Pure functions.
#pragma once

#include "plugin/control/pacemaker_status.hpp"
#include "plugin/pacemaker/cib/xml.hpp"

namespace diskhb::pacemaker {

// `path` is where to look for the program.
std::vector<std::string> fencing_history_command(const std::string& path);
// From the output of that command. It has only the latest events.
control::fencing_status fencing_status_in(const xml_node& output);

}  // namespace diskhb::pacemaker
