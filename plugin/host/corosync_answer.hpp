// SPDX-License-Identifier: BSD-3-Clause
// Queries the link states and votes of the running Corosync. Adds a timeout, because Corosync's
// libraries have none.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "plugin/control/answers.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/corosync/link_states.hpp"

namespace diskhb::cli {

// Takes at most five seconds. Throws setup_error: exit_no_daemon, exit_permission. Not thread-safe.
// For short-lived processes only: leaks a thread if Corosync hangs.
corosync::link_report ask_corosync();

// Queries the nodes of `links`. Otherwise like ask_corosync().
control::vote_count ask_votes(const corosync::link_report& links);

// Whether this node is quorate, as Pacemaker sees it. Otherwise like ask_corosync().
bool ask_quorate();

// Like ask_corosync().
control::values_in_force ask_values();

// Why Corosync would reject this corosync.conf (corosync(8), -t); empty if it would not, and
// without root, which the test needs. Throws setup_error if Corosync cannot be run.
std::string refusal_of_corosync(const std::string& conf_text);

// The exit code and the message for a failed connection to Corosync.
setup_error connection_error(const corosync::error_code& error);

// Even if it does not answer. True if that is not known.
bool is_corosync_running();

}  // namespace diskhb::cli
