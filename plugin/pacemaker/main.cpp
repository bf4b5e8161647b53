// SPDX-License-Identifier: BSD-3-Clause
// pacemaker-state: prints the state of Pacemaker on this node as one line of JSON, for the command
// `diskhb status --cluster`. Exits with 0 regardless of that state.
#include <unistd.h>

#include <cstdio>

#include "plugin/pacemaker/fencing_history.hpp"
#include "plugin/pacemaker/pacemaker_state.hpp"

namespace {

namespace control = diskhb::control;
using namespace diskhb::pacemaker;

// Pacemaker's libraries have no timeout. If a call hangs, SIGALRM terminates this process, and its
// caller reports that Pacemaker did not respond.
constexpr unsigned run_time_max_s = 10;

}  // namespace

int main() {
    alarm(run_time_max_s);
    prepare();
    const control::pacemaker_status status{ask_pacemakerd(), ask_cib(), ask_fencer(), {}};
    // Replace invalid UTF-8, which names in the CIB may contain, because dump() would throw.
    const auto line =
        control::as_json(status).dump(-1, ' ', false, control::json::error_handler_t::replace);
    return std::puts(line.c_str()) == EOF || std::fflush(stdout) != 0 ? 1 : 0;
}
