// SPDX-License-Identifier: BSD-3-Clause
// From the records of several nodes to one list of episodes, on one clock. Pure functions.
#pragma once

#include "plugin/control/episode.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::history {

using kind = control::episode_kind;
using reason = control::episode_reason;
using node_list = std::vector<std::uint32_t>;  // ascending

// An episode as all nodes together know it. Its texts are printable, and its times plausible.
struct fact : control::episode {
    node_list tellers{};
    std::int64_t until_ms = 0;    // its end, or now
    std::int64_t at_most_ms = 0;  // the longest that it has lasted in one piece, so far
    bool is_around_node = true;   // false: it is between nodes that have no one node in common

    bool has_ended(control::episode_end how) const { return end == how; }
    bool is_fenced() const {
        return kind == control::episode_kind::fencing && has_ended(control::episode_end::over);
    }
    // Whether a fencing may be why its node goes away.
    bool may_fence() const {
        return is_fenced() || (kind == control::episode_kind::fencing && is_in_force());
    }
    // Whether the node has stopped, and was not only cut off.
    bool is_death() const {
        return kind == control::episode_kind::node_lost &&
               (reason == control::episode_reason::fell_silent ||
                reason == control::episode_reason::corosync_ended);
    }
    // Whether one begins at most `slack_ms` after the other has ended.
    bool meets(const fact& other, std::int64_t slack_ms = 0) const {
        return began_ms <= other.until_ms + slack_ms && other.began_ms <= until_ms + slack_ms;
    }
    node_list involved() const;  // `node` and `others`
};

struct merged_records {
    std::vector<fact> facts;  // by their begin
    std::vector<std::string> problems;
};

// Whom an episode names that has changed its nodes and still lasts.
enum class viewpoint { all_along, now };

// The `now_ms` of each record is what that node's clock shows at `now_ms`.
merged_records merge(const std::vector<control::node_record>& records,
                     const watch::node_names& names, std::int64_t now_ms, viewpoint view);

// Whether either end may tell it as `node`.
bool is_between_nodes(kind what);
// In its `detail`.
inline bool names_resources(kind what) {
    return what == kind::resources_stopped || what == kind::failures_cleaned;
}

bool has(const node_list& nodes, std::uint32_t node_id);
void add_nodes(node_list& nodes, const node_list& more);

}  // namespace diskhb::history
