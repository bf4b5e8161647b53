// SPDX-License-Identifier: BSD-3-Clause
// The agent of version 0.4.0 has started processes that live as long as Pacemaker. After an upgrade
// they get no roles from diskhbd, and would end each standby.
#pragma once

#include <spdlog/fwd.h>

#include <string>

namespace diskhb::pacemaker {

// Ends these processes, and deletes their files. `socket` is that of diskhbd.
void end_former_keeper(spdlog::logger& log, const std::string& socket);

}  // namespace diskhb::pacemaker
