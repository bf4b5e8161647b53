// SPDX-License-Identifier: BSD-3-Clause
// How the nodes come to the same corosync.conf: they agree on the values of the set-up, and each
// edits its own file. Any member of the process group can send a text, so none is ever written.
// Pure functions; thread-safe.
#pragma once

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::setup {

// A key in which the files differ, and which no unfinished set-up or removal of these rings
// explains; empty if there is none.
std::string foreign_difference(const corosync::corosync_conf& one,
                               const corosync::corosync_conf& other,
                               const std::vector<unsigned>& rings);

// Returns `text` with the values of `agreed`. Throws setup_error(exit_config) for one that the
// set-up would never write.
std::string with_values_of(const corosync::corosync_conf& agreed, std::string text,
                           const std::vector<unsigned>& rings);

}  // namespace diskhb::setup
