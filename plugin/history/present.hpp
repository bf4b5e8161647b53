// SPDX-License-Identifier: BSD-3-Clause
// What the status says of the episodes. Pure, except that times are local.
#pragma once

#include "plugin/control/episode.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::history {

struct present_story {
    // The node, the fault and what happens next. Empty if nothing is in force, or only a fault of
    // one node's storage, of which its ring says more.
    std::string line;
    bool is_of_network = false;  // it tells a fault of the network, or what diskhb does then
    std::vector<std::uint32_t> nodes{};  // that it accounts for
    std::vector<std::uint32_t> away{};   // those of them that are lost or fenced
    bool is_of_volume = false;
    std::vector<std::uint32_t> parted{};  // others whose absence from a membership it explains
    std::string last_outage{};            // in one line; empty if there is none, or it is not over
};

// `unheard`: the nodes that do not answer now, ascending.
present_story present_of(const std::vector<control::node_record>& records,
                         const watch::node_names& names, const std::vector<std::uint32_t>& unheard,
                         std::int64_t now_ms);

}  // namespace diskhb::history
