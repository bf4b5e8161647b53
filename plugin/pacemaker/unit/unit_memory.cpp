// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/unit_memory.hpp"

#include <fmt/format.h>

#include <sstream>

namespace diskhb::pacemaker {

std::string text_of(const unit_memory& memory, moment now) {
    const auto outage = memory.outage.value_or(rules::outage_cleanup::outage());
    auto text = fmt::format("{} {} {}", outage.began.count(), outage.nodes,
                            outage.eased_at.value_or(std::chrono::seconds(0)).count());
    for (const auto& [node_id, each] : memory.deadlines) {
        text += fmt::format("\n{} {} {} {}", node_id, each.since.count(), each.attempts,
                            std::chrono::floor<std::chrono::seconds>(now).count());
    }
    return text;
}

unit_memory memory_in(const std::string& text, moment now) {
    using std::chrono::seconds;
    unit_memory memory;
    std::istringstream words(text);
    std::uint32_t began = 0;
    unsigned nodes = 0;
    if (std::uint32_t eased = 0; words >> began >> nodes >> eased && began != 0) {
        memory.outage = {seconds(began), nodes,
                         eased != 0 ? std::optional(seconds(eased)) : std::nullopt};
    }
    std::int64_t since = 0;
    for (std::uint32_t node_id = 0, attempts = 0, written = 0;
         words >> node_id >> since >> attempts >> written;) {
        if (since > 0 && now - seconds(written) < std::chrono::minutes(2)) {
            memory.deadlines[node_id] = {moment(since), attempts};
        }
    }
    return memory;
}

}  // namespace diskhb::pacemaker
