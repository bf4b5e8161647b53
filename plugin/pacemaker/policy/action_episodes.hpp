// SPDX-License-Identifier: BSD-3-Clause
// Makes the episodes of everybody's fencings from what Pacemaker shows. Each node runs it, and it
// decides nothing. A pure state machine, step(input, now) -> news; not thread-safe. Times are Unix
// times.
#pragma once

#include <map>
#include <set>

#include "plugin/control/episode.hpp"
#include "plugin/control/pacemaker_status.hpp"

namespace diskhb::pacemaker {

struct pacemaker_facts {
    std::uint32_t own_id = 0;
    std::map<std::uint32_t, std::string> names{};  // without remote nodes
    std::set<std::uint32_t> members{};
};

enum class action_event {
    fencing_requested,
    node_fenced,
    fencing_failed,
    was_fenced,  // this node, before its start
};

struct action_news {
    action_event event;
    std::string text;
};

// All that the next process needs, so that it goes on with the episodes, and repeats no news.
struct action_memory {
    std::int64_t since_ms = 0;  // earlier fencings are old
    std::vector<control::episode> episodes{};
    std::vector<std::string> results{};  // the finished entries of the fencer's history

    bool operator==(const action_memory&) const = default;
};
BOOST_DESCRIBE_STRUCT(action_memory, (), (since_ms, episodes, results))

class action_episodes {
  public:
    using history = std::vector<control::fencing_event>;  // newest first

    static constexpr std::size_t ended_max = 16;
    static constexpr std::size_t detail_bytes_max = 200;
    static constexpr std::int64_t continues_ms = 5L * 60 * 1000;
    static constexpr std::int64_t kept_ms = 24L * 3600 * 1000;
    // A result that turns up later than this, without a request before it, is another node's past.
    static constexpr std::int64_t fresh_ms = 60L * 1000;
    // A node takes so long, at most, from its fencing to the start of Pacemaker.
    static constexpr std::int64_t boot_ms = 3600L * 1000;

    action_episodes(action_memory former, std::int64_t now_ms);

    // `fresh` is the fencer's history if that has just been read, and otherwise null.
    std::vector<action_news> step(const pacemaker_facts& facts, const history* fresh,
                                  std::int64_t now_ms);
    // If so, step() is needed only for a fresh history.
    bool is_at_rest(std::int64_t now_ms) const;
    const action_memory& memory() const noexcept { return memory_; }

  private:
    // The input and output of one step.
    struct turn {
        const pacemaker_facts& facts;
        std::int64_t now_ms;
        std::vector<action_news> news{};
    };

    void take_results(turn& now, const history& fresh);
    void take_result(turn& now, const control::fencing_event& result, std::uint32_t node_id);
    void learn_own_fencing(turn& now, const control::fencing_event& result);
    void follow_requests(turn& now);
    control::episode& begin_fencing(const turn& now, const control::fencing_event& request,
                                    std::uint32_t node_id, std::int64_t at_ms);
    control::episode& part_from_failures(control::episode& fencing);
    control::episode* latest(std::uint32_t node_id);
    control::episode& begin(std::uint32_t node_id, std::int64_t at_ms, control::episode* continued);
    void forget(std::int64_t now_ms);

    action_memory memory_;
    std::optional<history> requests_;  // pending; unset until the history has been read
    std::map<std::uint32_t, control::episode> before_retry_;  // failed fencings, by node
};

}  // namespace diskhb::pacemaker
