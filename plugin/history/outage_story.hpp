// SPDX-License-Identifier: BSD-3-Clause
// One outage in words. Pure, except that times are local.
#pragma once

#include "plugin/control/history_output.hpp"
#include "plugin/history/grouping.hpp"

namespace diskhb::history {

control::outage_output story_of(const outage& told, const watch::node_names& names);

}  // namespace diskhb::history
