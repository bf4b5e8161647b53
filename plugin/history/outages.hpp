// SPDX-License-Identifier: BSD-3-Clause
// The outages of a cluster, from the records of its nodes. Pure, except that times are local.
#pragma once

#include "plugin/control/history_output.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::history {

// The `now_ms` of each record is what that node's clock shows at `now_ms`. Nothing in the records
// is trusted. Of two episodes with the same node and id, the later in `records` counts.
control::history_output history_of(const std::vector<control::node_record>& records,
                                   const watch::node_names& names, std::int64_t now_ms);

}  // namespace diskhb::history
