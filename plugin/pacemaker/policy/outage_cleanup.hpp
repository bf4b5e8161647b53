// SPDX-License-Identifier: BSD-3-Clause
// While the ring carries a node that lacks its network, resources fail there that would not run
// there without the ring, and may stay banned. This decides which of this node's failures are
// cleaned up, and when. A pure state machine; not thread-safe. Times are Unix times, as in the CIB.
//
// Each turn: note(), see(), and if next() has an order, ask Pacemaker for its effect and decide().
#pragma once

#include <boost/describe/class.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::pacemaker {

// diskhb-attributes keeps this file, with a word RESOURCE@NODE for each ban that it has to leave.
inline constexpr const char* left_bans_mark = "/run/diskhb-attributes/bans";

// The latest failure of one operation of a resource on this node.
struct failure {
    std::string resource{};
    std::string operation = "start";
    std::uint32_t interval_ms = 0;
    std::int64_t began_s = 0;
    std::int64_t ended_s = 0;
    std::string call{};       // differs from failure to failure
    std::uint32_t count = 0;  // the operation's fail count
    // Unset if only the count is left to undo: a later failure has replaced the result, or the
    // resource runs here again.
    bool has_result = true;
    bool bans = true;  // by itself, whatever the migration-threshold
    bool has_own_on_fail = false;
    unsigned nodes_ahead = 0;  // on which the resource has failed earlier
};

// What the ring has not caused of a fail count.
struct older_count {
    std::string name{};  // see name_of()
    std::uint32_t count = 0;
    std::int64_t at_s = 0;

    bool operator==(const older_count&) const = default;
};
BOOST_DESCRIBE_STRUCT(older_count, (), (name, count, at_s))

// As in the names of Pacemaker's attributes: "vip#monitor_10000".
std::string name_of(const failure& one);

struct cleanup_order {
    std::string resource{};
    std::vector<failure> failures{};
    std::vector<older_count> kept{};  // one for each of them
    std::size_t revision = 0;         // of the CIB that it was made from
};

// One line of a transition. A start has no `from`, a stop no `to`, and a restart both.
struct planned_action {
    std::string resource{};
    std::string from{};
    std::string to{};
    bool is_blocked = false;
};

enum class cleanup_effect {
    harmless,
    unsettled,  // Pacemaker is about to act, and the answer depends on who is faster
    disturbs,   // it would stop, demote or move a running resource
    unknown,    // a tool has failed
};

// Compares the transitions without and with the cleanup of `resource` on `node`.
cleanup_effect effect_of(const std::string& resource, const std::string& node,
                         std::span<const planned_action> anyway,
                         std::span<const planned_action> cleaned);

// A time in which the ring has carried this node, with its margins.
struct carried_spell {
    std::int64_t from_s = 0;
    std::optional<std::int64_t> until_s{};

    bool operator==(const carried_spell&) const = default;
};
BOOST_DESCRIBE_STRUCT(carried_spell, (), (from_s, until_s))

// All that the next process needs. A failure is owed for as long as the CIB has it.
struct cleanup_memory {
    std::vector<carried_spell> spells{};
    std::vector<older_count> older{};
    std::vector<std::string> cleaned{};  // failures that the CIB still shows
    std::vector<std::string> left{};     // resources whose cleanup was refused, or has failed

    bool operator==(const cleanup_memory&) const = default;
};
BOOST_DESCRIBE_STRUCT(cleanup_memory, (), (spells, older, cleaned, left))

class outage_cleanup {
  public:
    static constexpr std::int64_t noticed_within_s = 2;  // by diskhbd
    // Addresses and routes may return so much later than the other nodes.
    static constexpr std::int64_t settling_s = 10;
    static constexpr std::int64_t turn_s = 3;   // for each node that is ahead
    static constexpr std::int64_t pause_s = 2;  // after a cleanup or a refusal, for that resource
    static constexpr std::int64_t retry_s = 10;
    // An operation that has begun in a spell may fail so much later.
    static constexpr std::int64_t longest_operation_s = 3600;

    explicit outage_cleanup(cleanup_memory former = {}) : memory_(std::move(former)) {}

    void note(paths::outage_phase phase, std::int64_t now_s);
    // `revision` differs whenever Pacemaker might judge a cleanup differently.
    void see(std::span<const failure> found, bool can_fence, std::size_t revision,
             std::int64_t now_s);
    std::optional<cleanup_order> next(std::int64_t now_s) const;
    // Returns whether to carry the order out. If that fails, call it again with `unknown`.
    bool decide(const cleanup_order& order, cleanup_effect effect, std::int64_t now_s);

    // The resources that a caused failure keeps off this node, and that only the owner can free.
    std::set<std::string> bans() const;
    const cleanup_memory& memory() const noexcept { return memory_; }

  private:
    struct look {
        std::optional<std::size_t> revision;  // for which the answer holds
        std::int64_t again_at_s = 0;
    };

    bool is_caused(const failure& one) const;
    void forget(std::span<const failure> found, std::int64_t now_s);

    cleanup_memory memory_;
    std::map<std::string, cleanup_order> owed_;  // by resource
    std::map<std::string, look> looks_;          // likewise
    std::set<std::string> owners_bans_;
    bool has_network_ = false;
    std::size_t revision_ = 0;
    std::int64_t changed_at_s_ = 0;  // the revision, or has_network_
};

}  // namespace diskhb::pacemaker
