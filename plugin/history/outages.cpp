// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/outages.hpp"

#include <algorithm>

#include "plugin/history/outage_story.hpp"

namespace diskhb::history {

control::history_output history_of(const std::vector<control::node_record>& records,
                                   const watch::node_names& names, std::int64_t now_ms) {
    auto merged = merge(records, names, now_ms, viewpoint::all_along);
    control::history_output output;
    output.problems = std::move(merged.problems);
    for (const auto& each : outages_of(std::move(merged.facts))) {
        output.outages.push_back(story_of(each, names));
    }
    std::ranges::reverse(output.outages);
    for (const auto& [node_id, name] : names) {
        if (!std::ranges::contains(records, node_id, &control::node_record::node)) {
            output.silent.push_back(watch::name_of_node(node_id, names));
        }
    }
    return output;
}

}  // namespace diskhb::history
