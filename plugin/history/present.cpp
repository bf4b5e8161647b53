// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/present.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/history/history_text.hpp"
#include "plugin/history/outage_story.hpp"
#include "plugin/history/words.hpp"

namespace diskhb::history {
namespace {

// Until Corosync misses a fenced node, only its silence shows that it is away.
constexpr std::int64_t unmissed_ms = 120'000;
constexpr std::size_t clauses_max = 5;

bool is_network_fault(const topic& each) {
    return each.kind == kind::nic_failed || each.kind == kind::network_split ||
           each.kind == kind::network_faulty;
}

// A closed ring joins faults into one outage, but only the latest can be why a node is away now.
std::vector<topic> since_last_fault(std::vector<topic> topics) {
    constexpr std::int64_t apart_ms = 15'000;
    std::int64_t latest_ms = 0;
    for (const auto& each : topics) {
        latest_ms = std::max(latest_ms, each.kind == kind::nic_failed ? each.last_began_ms : 0);
    }
    std::erase_if(topics, [&](const topic& each) { return each.until_ms + apart_ms < latest_ms; });
    return topics;
}

class present_writer {
  public:
    present_writer(const watch::node_names& names, std::int64_t now_ms)
        : names_(names), now_ms_(now_ms) {}

    // Takes what is in force, and what has led to the absence of a node.
    void take(const outage& told, const node_list& unheard) {
        node_list away;
        for (const auto& each : told.facts) {
            if (each.is_in_force()) {
                in_force_.push_back(each);
            }
            if (each.kind == kind::fencing && is_still_away(each, told, unheard)) {
                fencings_[each.node] = each;
            }
            if (each.kind == kind::node_lost ? each.is_in_force() : fencings_.contains(each.node)) {
                add_nodes(away, {each.node});
            }
        }
        const auto is_away = [&](std::uint32_t node_id) { return has(away, node_id); };
        // After its reset, a node needs some seconds to find its fault again.
        const bool is_back_alone =
            !told.is_end_known && !unheard.empty() && now_ms_ <= told.until_ms + unmissed_ms;
        for (const auto& each : first_faults(since_last_fault(topics_of(told.facts)))) {
            // A node may be switched off before its fencing is known.
            const bool is_out_of_sight =
                (told.is_in_force || (is_back_alone && has(each.tellers, each.node))) &&
                each.has_ended(control::episode_end::unknown);
            if (each.kind != kind::node_lost &&
                (is_out_of_sight || std::ranges::any_of(each.nodes, is_away) ||
                 std::ranges::any_of(each.others, is_away))) {
                causes_.push_back(each);
            }
            is_repaired_ = is_network_fault(each) && each.has_ended(control::episode_end::over);
        }
    }

    present_story write() {
        std::ranges::stable_sort(in_force_, {}, &fact::began_ms);
        topics_ = topics_of(in_force_);
        write_faults();
        write_losses();
        const auto fault_clauses = clauses_.size();
        for (const auto& each : topics_) {
            add(each, action_text(each));
        }
        for (const auto& [node_id, each] : fencings_) {
            add({each, {node_id}}, fencing_text(each));
        }
        if (clauses_.size() == fault_clauses && !has_any(kind::node_lost)) {
            if (std::ranges::any_of(topics_, is_network_fault)) {
                clauses_.push_back(carrying_text() + "; repair the network");
            } else if (story_.is_of_volume && has_any(kind::volume_lost)) {
                clauses_.emplace_back("check the storage");
            }
        }
        if (const auto carried = std::ranges::find(topics_, kind::on_ring, &topic::kind);
            clauses_.empty() && carried != topics_.end()) {
            add(*carried, fmt::format("{}the ring carries Corosync's traffic {}",
                                      is_repaired_ ? "the network works again, but for now " : "",
                                      between_text(*carried, names_)));
        }
        if (clauses_.size() > clauses_max) {
            clauses_.resize(clauses_max);
            clauses_.emplace_back("diskhb history has more");
        }
        story_.line = fmt::format("{}", fmt::join(clauses_, "; "));
        return std::move(story_);
    }

  private:
    bool is_still_away(const fact& fencing, const outage& told, const node_list& unheard) const {
        if (fencing.is_in_force()) {
            return true;
        }
        bool was_missed = false;
        for (const auto& each : told.facts) {
            if (each.node != fencing.node || each.until_ms < fencing.began_ms) {
                continue;
            }
            // A failed fencing matters for as long as its cause does.
            if (each.kind == kind::node_lost && each.is_in_force() &&
                each.last_began_ms <= fencing.until_ms + unmissed_ms && !was_missed) {
                return !fencing.has_ended(control::episode_end::unknown);
            }
            was_missed = was_missed || each.kind == kind::node_lost;
        }
        return fencing.is_fenced() && !was_missed && has(unheard, fencing.node) &&
               now_ms_ <= fencing.until_ms + unmissed_ms;
    }

    bool has_any(kind what) const { return std::ranges::contains(topics_, what, &topic::kind); }
    bool has_action() const {
        return std::ranges::any_of(
            topics_, [](const topic& each) { return role_of(each.kind) == role::action; });
    }
    std::string at(std::int64_t time_ms) const { return "at " + clock_text(time_ms, now_ms_); }
    std::string in(std::int64_t time_ms) const {
        return "in " +
               length_text(std::max<std::int64_t>((time_ms - now_ms_ + 999) / 1000, 1) * 1000);
    }
    // The line has just named the node if all faults are its own.
    bool is_subject(const topic& what) const { return what.nodes == subjects_; }

    void account_for(const topic& what) {
        add_nodes(story_.nodes, what.nodes);
        if (what.kind != kind::fencing) {
            add_nodes(story_.nodes, what.others);
        }
        if (what.kind == kind::ring_closed || what.kind == kind::ring_stands_back) {
            add_nodes(story_.parted, what.nodes);
            add_nodes(story_.parted, what.others);
        }
        if (what.kind == kind::node_lost || what.kind == kind::fencing) {
            add_nodes(story_.away, what.nodes);
            add_nodes(story_.parted, what.kind == kind::node_lost ? what.others : node_list());
        } else if (what.kind == kind::volume_lost) {
            story_.is_of_volume = true;
        } else if (what.kind != kind::daemon_silent) {
            story_.is_of_network = true;
        }
    }
    void add(const topic& what, const std::string& clause) {
        if (!clause.empty()) {
            account_for(what);
            clauses_.push_back(clause);
        }
    }
    void add_faults(const std::vector<topic>& faults, tense when) {
        for (const auto& each : faults) {
            add_nodes(subjects_, is_between_nodes(each.kind) ? each.involved() : each.nodes);
            account_for(each);
        }
        if (!faults.empty()) {
            clauses_.push_back(faults_text(faults, names_, when));
        }
    }

    void write_faults() {
        std::vector<topic> now;
        std::ranges::copy_if(topics_, std::back_inserter(now), is_network_fault);
        std::erase_if(causes_, [&](const topic& cause) {
            return std::ranges::any_of(topics_, [&](const topic& each) {
                return each.kind == cause.kind && has(each.nodes, cause.node);
            });
        });
        const bool is_storage_down = std::ranges::any_of(topics_, [](const topic& each) {
            return each.kind == kind::volume_lost && each.nodes.size() > 1;
        });
        if (!now.empty() || !causes_.empty() || has_action() || is_storage_down) {
            std::ranges::copy_if(topics_, std::back_inserter(now), [](const topic& each) {
                return each.kind == kind::volume_lost || each.kind == kind::daemon_silent;
            });
        }
        // The order must not depend on which node has noticed what first.
        std::ranges::stable_sort(now, {}, [](const topic& each) {
            return std::tie(each.kind, each.nodes, each.network);
        });
        add_faults(now, tense::present);
        if (now.size() == 1 && now.front().kind == kind::network_split && !has_action() &&
            subjects_.size() > 1 && (!now.front().is_around_node || subjects_.size() == 2)) {
            clauses_.back() += ", and diskhb cannot tell whose network has failed";
        }
        add_faults(causes_, tense::past);
    }

    // Each side of a split misses the other, so a split is told by what has made it, if possible.
    void write_losses() {
        for (const auto& each : topics_) {
            if (each.kind != kind::node_lost) {
                continue;
            }
            const auto fencing = fencings_.find(each.node);
            const bool is_told =
                each.is_death()
                    ? fencing != fencings_.end() && fencing->second.began_ms < each.began_ms
                    : has_any(kind::ring_closed) || has_any(kind::ring_stands_back) ||
                          fencing != fencings_.end();
            account_for(each);
            if (!is_told) {
                clauses_.push_back(fault_text(each, names_, tense::past) + " " +
                                   at(each.last_began_ms));
            }
        }
    }

    std::string closing_text(const topic& closed) const {
        const bool is_repaired = closed.ends_at_ms.has_value();
        const bool is_cause_gone = is_repaired || std::ranges::none_of(topics_, is_network_fault);
        return fmt::format(
            "the ring to {} was closed {}{}{}", who_text(closed.nodes, names_),
            at(closed.last_began_ms),
            because_text(closed, is_cause_gone ? tense::past : tense::present,
                         closed.nodes.size() > 1),
            is_repaired ? "; the network works again, so the ring opens " + in(*closed.ends_at_ms)
                        : "");
    }

    std::string relay_text(const topic& relay) const {
        const auto clients =
            is_subject(relay) ? "its clients" : "the clients of " + who_text(relay.nodes, names_);
        const auto neighbour =
            relay.others.empty() ? "another node" : list_text(relay.others, names_);
        return relay.detail.empty()
                   ? fmt::format("{} {} {}", neighbour,
                                 relay.others.size() > 1 ? "relay" : "relays", clients)
                   : fmt::format("{} tries to relay {}, but {}", neighbour, clients, relay.detail);
    }

    // Empty for what is no action, and for a fencing.
    std::string action_text(const topic& action) const {
        switch (action.kind) {
            case kind::relay:
                return relay_text(action);
            case kind::ring_closed:
                return closing_text(action);
            case kind::ring_stands_back:
                return fmt::format("the ring stands back {}{}", between_text(action, names_),
                                   because_text(action, tense::present));
            case kind::standby:  // only in the past
            case kind::unknown:
            case kind::nic_failed:
            case kind::network_split:
            case kind::network_faulty:
            case kind::volume_lost:
            case kind::daemon_silent:
            case kind::node_lost:
            case kind::links_down:
            case kind::quorum_lost:
            case kind::node_left:
            case kind::on_ring:
            case kind::duplicates:
            case kind::peers_on_ring:
            case kind::fencing:
            case kind::resources_stopped:
            case kind::failures_cleaned:
                break;
        }
        return {};
    }

    std::string fencing_text(const fact& fencing) const {
        const auto name = watch::name_of_node(fencing.node, names_);
        const bool is_ours = fencing.reason == reason::deadline;
        const auto because = because_text(fencing, tense::past);
        if (fencing.is_in_force()) {
            return is_ours ? fmt::format("{} is being fenced, as diskhb asked {}{}", name,
                                         at(fencing.last_began_ms), because)
                           : fmt::format("{} is being fenced", name);
        }
        if (!fencing.is_fenced()) {
            return fmt::format("the fencing of {} failed {}{}", name, at(fencing.until_ms),
                               in_brackets(fencing.detail));
        }
        return is_ours
                   ? fmt::format("diskhb had {} fenced {}{}", name, at(fencing.until_ms), because)
                   : fmt::format("{} was fenced {}", name, at(fencing.until_ms));
    }

    std::string carrying_text() const {
        // On a faulty network, knet loses and finds its links again and again.
        const bool is_down = has_any(kind::nic_failed) || has_any(kind::network_split);
        if (has_any(kind::on_ring) && (is_down || !has_any(kind::duplicates))) {
            return "the ring carries the cluster";
        }
        if (has_any(kind::duplicates)) {
            return "the ring makes up for it";
        }
        return has_any(kind::peers_on_ring)
                   ? "the ring carries other programs' traffic between the nodes"
                   : "diskhb has taken no action";
    }

    const watch::node_names& names_;
    const std::int64_t now_ms_;
    std::vector<fact> in_force_;
    std::vector<topic> topics_;               // of those
    std::vector<topic> causes_;               // for which a node is away
    std::map<std::uint32_t, fact> fencings_;  // the latest of each node that still matters
    node_list subjects_;                      // of the faults that the line names
    bool is_repaired_ = false;                // the network, in the latest outage
    std::vector<std::string> clauses_;
    present_story story_;
};

}  // namespace

present_story present_of(const std::vector<control::node_record>& records,
                         const watch::node_names& names, const std::vector<std::uint32_t>& unheard,
                         std::int64_t now_ms) {
    const auto all = outages_of(merge(records, names, now_ms, viewpoint::now).facts);
    present_writer writer(names, now_ms);
    for (const auto& each : all) {
        if (each.is_in_force || &each == &all.back()) {
            writer.take(each, unheard);
        }
    }
    auto story = writer.write();
    if (!all.empty() && !all.back().is_in_force && story.line.empty()) {
        story.last_outage = outage_line(story_of(all.back(), names));
    }
    return story;
}

}  // namespace diskhb::history
