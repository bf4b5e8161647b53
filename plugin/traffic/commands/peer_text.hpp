// SPDX-License-Identifier: BSD-3-Clause
// `peers` in the status of diskhbd, as text. Pure functions; thread-safe.
#pragma once

#include <string>

#include "control/ring_status.hpp"

namespace diskhb::cli {

// A heading, and a line for each address: how its traffic goes.
std::string peer_path_lines(const control::peers_status& peers);
// "network", "ring" or "NO REPLY", in colour.
std::string peer_way_text(const control::peer_path_status& path);

}  // namespace diskhb::cli
