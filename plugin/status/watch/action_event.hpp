// SPDX-License-Identifier: BSD-3-Clause
// The event of the watch for the begin or the end of an action. A pure function.
#pragma once

#include "plugin/history/episode_book.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::status {

watch::interconnect_event event_of(const history::action_news& news,
                                   const watch::node_names& names);

}  // namespace diskhb::status
