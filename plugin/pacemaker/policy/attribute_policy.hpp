// SPDX-License-Identifier: BSD-3-Clause
// When the node attributes of one agent are written. After each new attribute, Pacemaker orders
// nothing until all running actions have ended. So most wait until it is idle. A pure state
// machine; not thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <set>

#include "plugin/pacemaker/policy/agent_values.hpp"

namespace diskhb::pacemaker {

// What the CIB has of an agent on this node.
struct agent_in_cib {
    agent_kind kind = agent_kind::ring;
    std::string prefix;
    std::chrono::milliseconds dampen{5000};
    bool has_health = false;
    std::set<std::string> in_rules{};  // the values by which the owner places resources
    std::optional<std::chrono::milliseconds> interval{};  // of its monitor, while that runs
    value_map written{};  // its attributes, by the names of their values
};

struct agent_situation {
    bool is_active = false;  // the node should have its attributes
    bool is_cut_off = false;
    bool is_idle = false;  // Pacemaker
};

struct attribute_write {
    std::string attribute;
    std::string value;                   // empty deletes it
    std::chrono::milliseconds delay{0};  // in which attrd collects the values of other nodes
};

struct agent_decision {
    std::vector<attribute_write> writes;
    bool needs_reading = false;
    bool needs_idle = false;
};

class attribute_policy {
  public:
    using time = std::chrono::nanoseconds;
    static constexpr std::chrono::seconds usual_interval{10};
    // During a fault, and for rules: all nodes must see a change within attrd's dampening.
    static constexpr std::chrono::seconds short_interval{2};
    static constexpr std::chrono::seconds changing_interval{1};
    static constexpr std::chrono::seconds close_watch{5};
    static constexpr std::chrono::milliseconds reading_lasts{1500};
    // A longer dampening delays only the attributes, and not the journal.
    static constexpr std::chrono::seconds news_wait_most{5};
    static constexpr std::chrono::seconds send_again_after{10};
    // The attributes go when diskhb has failed for so long, since they may be false by then.
    static constexpr std::chrono::seconds failure_patience{30};

    // Takes the values that diskhb has printed; none if it has failed.
    std::vector<agent_event> take(value_map reading, const agent_in_cib& agent, time now);
    // For a hint that the values are changing. diskhbd needs a moment to prove a loss.
    void watch_closely(time now) { watched_until_ = now + close_watch; }
    agent_decision step(const agent_in_cib& agent, agent_situation situation, time now);

  private:
    struct dated_value {
        std::string value;
        time at{0};
    };
    enum class timing { never, now, when_idle, when_steady };

    time interval_of(const agent_in_cib& agent, time now) const;
    std::string wanted(const std::string& name, const agent_in_cib& agent,
                       agent_situation situation) const;
    timing timing_of(const std::string& name, const std::string& value,
                     const agent_in_cib& agent) const;
    bool has_lasted(const std::string& name, time duration) const;

    std::map<std::string, dated_value> seen_;  // since when
    std::map<std::string, dated_value> sent_;  // to attrd, and until when it may be on its way
    value_map news_;                           // the values that the journal has been told
    std::optional<time> read_at_;
    std::chrono::milliseconds dampen_{0};
    std::optional<time> failing_since_;
    time watched_until_{0};
};

}  // namespace diskhb::pacemaker
