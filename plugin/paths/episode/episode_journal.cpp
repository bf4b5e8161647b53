// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/episode_journal.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/daemon/message_ids.hpp"
#include "plugin/paths/episode/pair_signs.hpp"

namespace diskhb::paths {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - ring_closed (warning): the ring is closed between a node and the others, so that the cluster
//   does what it does without diskhb; the text names the node, its interface and the reason
// - ring_opened (info): the ring joins that node to the others again

namespace {

std::string name_in(const std::map<std::uint32_t, std::string>& names, std::uint32_t node_id) {
    const auto name = names.find(node_id);
    return name == names.end() || name->second.empty() ? fmt::format("node {}", node_id)
                                                       : name->second;
}

}  // namespace

std::string why_closed(closing_cause cause, const std::map<std::uint32_t, std::string>& names) {
    const std::string who = name_in(names, cause.node_id);
    switch (cause.reason) {
        case closing_reason::unserved:
            return fmt::format("clients could not reach {}", who);
        case closing_reason::no_evidence:
            return fmt::format("nothing showed that clients reach {}", who);
        case closing_reason::uncarried_subnet:
            return fmt::format("it could not replace a lost subnet of {}", who);
        case closing_reason::by_other:
            return fmt::format("{} has closed it", who);
        case closing_reason::none:
            break;
    }
    return {};
}

std::vector<ringd::log_line> episode_journal::step(
    std::span<const sighting> all, const std::map<std::uint32_t, std::string>& names) {
    std::vector<ringd::log_line> events;
    for (const sighting& each : all) {
        if (each.kind != episode_kind::ring_closed ||
            (each.end ? closed_.erase(each.node) == 0 : !closed_.insert(each.node).second)) {
            continue;
        }
        const std::string who = name_in(names, each.node);
        std::vector<std::string> others;
        for (const std::uint32_t node_id : each.others) {
            others.push_back(name_in(names, node_id));
        }
        const std::string ring =
            fmt::format("the ring between {}{} and {}", who,
                        each.network.empty() ? "" : fmt::format(" (network on {})", each.network),
                        fmt::join(others, ", "));
        if (each.end) {
            events.push_back(
                {ringd::log_level::info, ring + " is open again", daemon::message_id::ring_opened});
        } else {
            const auto decided =
                std::ranges::find(close_reasons, each.reason) - close_reasons.begin();
            const std::string why =
                each.reason == episode_reason::by_other
                    ? "the other end has decided that"
                    : why_closed({static_cast<closing_reason>(decided), each.node}, names);
            events.push_back({ringd::log_level::warning, fmt::format("{} is closed: {}", ring, why),
                              daemon::message_id::ring_closed});
        }
    }
    return events;
}

}  // namespace diskhb::paths
