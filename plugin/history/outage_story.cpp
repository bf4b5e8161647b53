// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/outage_story.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/history/words.hpp"

namespace diskhb::history {
namespace {

constexpr std::size_t steps_max = 40;
constexpr std::size_t deeds_max = 5;
constexpr std::size_t fenced_max = 1000;
constexpr std::int64_t end_shows_ms = 1000;  // an episode is in force for so long after its end

// The links that were down for so long that only the ring kept the nodes together; or null.
const fact* outlasted_links(const outage& told) {
    const std::vector<fact>& facts = told.facts;
    std::vector<const fact*> partings;
    for (const auto& each : facts) {
        if (each.kind == kind::node_lost || each.kind == kind::ring_closed ||
            each.kind == kind::ring_stands_back || each.is_fenced()) {
            partings.push_back(&each);
        }
    }
    const auto found = std::ranges::find_if(facts, [&](const fact& links) {
        // They may stay down for the next outage.
        const auto down_ms = std::min(links.at_most_ms - (links.is_in_force() ? end_shows_ms : 0),
                                      told.until_ms - links.began_ms);
        return links.kind == kind::links_down && links.limit_ms > 0 && down_ms >= links.limit_ms &&
               std::ranges::none_of(partings, [&](const fact* each) {
                   return each->meets(links, links.limit_ms) &&
                          (each->node == links.node || has(links.others, each->node));
               });
    });
    return found == facts.end() ? nullptr : &*found;
}

void add_once(std::vector<std::string>& texts, const std::string& text) {
    if (!text.empty() && !std::ranges::contains(texts, text)) {
        texts.push_back(text);
    }
}

std::string times_text(const topic& what) {
    return what.times > 1 ? fmt::format(" {} times", what.times) : "";
}

class story_writer {
  public:
    story_writer(const outage& told, const watch::node_names& names)
        : outage_(told),
          names_(names),
          topics_(topics_of(told.facts)),
          first_(first_faults(topics_)),
          outlasted_(outlasted_links(told)) {}

    control::outage_output write() {
        output_.began_ms = outage_.began_ms;
        if (!outage_.is_in_force) {
            output_.ended_ms = outage_.until_ms;
        }
        output_.would_have_split = outlasted_ != nullptr;
        output_.summary = summary();
        name_the_first_faults();
        for (const auto& each : outage_.facts) {
            output_.episodes.push_back(each);
            if (each.is_fenced()) {
                output_.fenced.resize(std::min(output_.fenced.size() + each.times, fenced_max),
                                      name(each.node));
            }
        }
        write_steps();
        return std::move(output_);
    }

  private:
    std::string name(std::uint32_t node_id) const { return watch::name_of_node(node_id, names_); }
    std::string who(const topic& what) const { return who_text(what.nodes, names_); }
    bool has_any(kind what) const { return std::ranges::contains(topics_, what, &topic::kind); }
    bool has_any(role what) const {
        return std::ranges::any_of(topics_,
                                   [&](const topic& each) { return role_of(each.kind) == what; });
    }
    static bool is_ours(const topic& each) {
        return role_of(each.kind) == role::carrier ||
               (role_of(each.kind) == role::action &&
                (each.kind != kind::fencing || each.reason == reason::deadline));
    }
    bool has_acted() const { return std::ranges::any_of(topics_, is_ours); }

    void name_the_first_faults() {
        node_list nodes;
        for (const auto& each : first_) {
            const bool blames_all =
                is_between_nodes(each.kind) && (!each.is_around_node || each.others.size() == 1);
            add_nodes(nodes, blames_all ? each.involved() : each.nodes);
            add_once(output_.networks, each.network);
        }
        if (const auto action = std::ranges::find_if(
                topics_, [](const topic& each) { return role_of(each.kind) == role::action; });
            first_.empty() && action != topics_.end()) {
            nodes = action->nodes;
        }
        for (const auto node_id : nodes) {
            output_.nodes.push_back(name(node_id));
        }
    }

    // Unless the summary tells that as a fault or by a fencing.
    std::string drop_out_text(const topic& lost) const {
        const auto is_told = [&](const topic& each) {
            return has(each.nodes, lost.node) && (each.is_fenced() || each.kind == kind::node_lost);
        };
        const auto is_fenced = [&](const topic& each) { return each.is_fenced() && is_told(each); };
        return std::ranges::any_of(first_, is_told) || is_later_fault(lost) ||
                       std::ranges::any_of(topics_, is_fenced)
                   ? ""
                   : fault_text(lost, names_, tense::past);
    }

    // What of an action or a change of the membership belongs into the summary; may be empty.
    std::string deed_text(const topic& action) const {
        switch (action.kind) {
            case kind::node_lost:
                return drop_out_text(action);
            case kind::node_left:
                return who(action) + " left the cluster by a clean stop";
            case kind::relay:
                return fmt::format("{} {} the clients of {}", neighbour(action),
                                   action.detail.empty() ? "relayed" : "tried to relay",
                                   who(action));
            case kind::ring_closed:
                return "diskhb closed the ring to " + who(action);
            case kind::ring_stands_back:
                return "diskhb stopped using the ring " + between_text(action, names_);
            case kind::standby:
                return fmt::format("diskhb put {} into standby", who(action));
            case kind::fencing:
                return !action.is_fenced() ? ""
                       : is_ours(action)
                           ? fmt::format("diskhb had {} fenced{}", who(action), times_text(action))
                           : fmt::format("{} was fenced{}", who(action), times_text(action));
            case kind::quorum_lost:
                return who(action) + " lost quorum";
            case kind::resources_stopped:
                return fmt::format("Pacemaker stopped {} on {}", action.detail, who(action));
            case kind::failures_cleaned:
                return fmt::format("diskhb cleaned up the failures of {} on {}", action.detail,
                                   who(action));
            case kind::unknown:
            case kind::nic_failed:
            case kind::network_split:
            case kind::network_faulty:
            case kind::volume_lost:
            case kind::daemon_silent:
            case kind::links_down:
            case kind::on_ring:
            case kind::duplicates:
            case kind::peers_on_ring:
                break;
        }
        return {};
    }

    std::string carrier_text() const {
        if (outlasted_ != nullptr) {
            return "the ring carried the cluster, which would have split without it";
        }
        if (has_any(kind::ring_closed) || has_any(kind::ring_stands_back) ||
            !has_any(role::carrier)) {
            return {};
        }
        // On a faulty network, knet loses its links for moments.
        const bool is_only_faulty = has_any(kind::duplicates) && !first_.empty() &&
                                    first_.front().kind == kind::network_faulty;
        if (has_any(kind::on_ring) && !is_only_faulty) {
            const bool has_failed = has_any(kind::node_lost) && !has_any(kind::standby);
            return has_failed ? "the ring carried the cluster's traffic for a time"
                              : "the ring carried the cluster's traffic";
        }
        if (has_any(kind::duplicates)) {
            return "the ring made up for it";
        }
        return fmt::format("{}the ring carried other programs' traffic between the nodes",
                           has_any(kind::links_down) ? "" : "Corosync kept a network link, and ");
    }

    // Of other kinds or nodes than the first.
    bool is_later_fault(const topic& each) const {
        const bool is_first = std::ranges::any_of(first_, [&](const topic& first) {
            return (first.kind == each.kind || each.kind == kind::node_lost) &&
                   (each.kind != kind::nic_failed || first.reason == each.reason) &&
                   has(first.nodes, each.node);
        });
        return role_of(each.kind) == role::fault && !is_first &&
               (each.kind != kind::node_lost || (each.is_death() && !is_effect(each, topics_)));
    }

    std::string later_faults_text() const {
        std::vector<topic> later;
        std::ranges::copy_if(topics_, std::back_inserter(later),
                             [&](const topic& each) { return is_later_fault(each); });
        return later.empty() ? "" : "then " + faults_text(later, names_, tense::past);
    }

    // The probes alone can close the ring.
    bool is_false_alarm() const {
        return !has_any(role::fault) && !has_any(kind::links_down) && !has_any(kind::fencing) &&
               std::ranges::any_of(topics_, [](const topic& each) {
                   return each.kind == kind::ring_closed && each.reason == reason::no_evidence;
               });
    }

    // A node may have left while a record broke off, or by a fault that it lacks.
    bool was_seen_whole() const {
        const bool lacks_fault = first_.empty() && has_any(kind::ring_closed) && !is_false_alarm();
        return outage_.is_end_known && !lacks_fault &&
               std::ranges::none_of(topics_, [](const topic& each) {
                   return role_of(each.kind) == role::fault &&
                          each.has_ended(control::episode_end::unknown);
               });
    }

    // The length of the outage, which stands before it, would be taken for that of the fault.
    std::string first_extent_text() const {
        constexpr std::int64_t clearly_longer_ms = 10'000;
        const topic& first = first_.front();
        if (first.times > 1) {
            return "," + times_text(first);
        }
        const bool is_shorter = first_.size() == 1 && first.kind != kind::node_lost &&
                                first.has_ended(control::episode_end::over) &&
                                outage_.until_ms - first.until_ms >= clearly_longer_ms;
        return is_shorter ? " for " + length_text(first.until_ms - first.began_ms) : "";
    }

    std::string summary() const {
        std::vector<std::string> parts;
        if (!first_.empty()) {
            parts.push_back(faults_text(first_, names_, tense::past) + first_extent_text());
        }
        add_once(parts, later_faults_text());
        add_once(parts, is_false_alarm() ? "no fault was found" : "");
        add_once(parts, has_acted() ? carrier_text() : "");
        // What follows for the services must not take the place of a fencing.
        for (const bool of_services : {false, true}) {
            const auto parts_max = of_services ? parts.size() + deeds_max : deeds_max;
            for (const auto& each : topics_) {
                const bool is_due =
                    of_services == (each.kind == kind::quorum_lost || names_resources(each.kind));
                add_once(parts, is_due && parts.size() <= parts_max ? deed_text(each) : "");
            }
        }
        add_once(parts, has_acted() ? "" : "diskhb took no action");
        if (!outage_.is_in_force && was_seen_whole() && !outage_.has_leaver &&
            !has_any(kind::node_left) && !has_any(kind::fencing)) {
            parts.emplace_back(has_any(kind::ring_closed) && !first_.empty()
                                   ? "the fault ended in time, so no node left the cluster"
                                   : "no node left the cluster");
        }
        if (parts.empty()) {
            parts.push_back(begin_text(topics_.front()));
        }
        return fmt::format("{}", fmt::join(parts, "; "));
    }

    std::string neighbour(const topic& relay) const {
        return relay.others.empty() ? "another node" : list_text(relay.others, names_);
    }

    std::string lost_text(const topic& lost) const {
        const auto nodes = list_text(lost.nodes, names_);

        if (lost.is_death() && is_effect(lost, topics_)) {
            return nodes + " fell silent because of its fencing";
        }
        const auto told = fault_text(lost, names_, tense::past);
        if (lost.reason == reason::fell_silent) {
            // A witness that is then lost itself may have been the one that was cut off.
            return fmt::format(
                "{} at once, and then dropped out of the cluster{}: a crash, a loss of power, or a "
                "loss of both connections",
                told,
                lost.has_ended(control::episode_end::over)
                    ? ""
                    : ", as seen from " + list_text(lost.tellers, names_));
        }
        if (lost.reason != reason::kept_out) {
            return told +
                   (lost.is_death() ? ", while the host kept running" : in_brackets(lost.detail));
        }
        return fmt::format(
            "{}: still running, but without a network to {}, and {}", told,
            lost.others.empty() ? "the others" : list_text(lost.others, names_),
            has_any(kind::ring_closed) ? "diskhb had closed the ring" : "without the ring");
    }

    std::string fault_step(const topic& fault) const {
        const auto text = fault_text(fault, names_, tense::past);
        if (fault.kind == kind::network_split) {
            return text +
                   ", although the nodes were up; nothing showed whose NIC or cable was at fault";
        }
        return fault.kind == kind::daemon_silent && fault.reason != reason::fell_silent
                   ? text +
                         ", although the node was a member: that daemon or its storage had failed"
                   : text;
    }

    std::string links_text(const topic& links) const {
        auto text = "Corosync lost its own network links " + between_text(links, names_);
        if (outlasted_ != nullptr && outlasted_->node == links.node) {
            text += fmt::format(
                "; they were down for {}, and without the ring the cluster would have split after "
                "{}",
                length_text(outlasted_->at_most_ms), length_text(outlasted_->limit_ms));
        }
        return text;
    }

    std::string fencing_text(const topic& fencing) const {
        // The detail of a fencing that has failed is its error.
        control::episode asked = fencing;
        asked.detail = fencing.has_ended(control::episode_end::failed) ? "" : fencing.detail;
        if (is_ours(fencing)) {
            return fmt::format("diskhb asked to have {} fenced{}", who(fencing),
                               because_text(asked, tense::past));
        }
        if (fencing.reason != reason::not_ours) {
            return fmt::format("the fencing of {} began", who(fencing));
        }
        return fmt::format("{} asked to have {} fenced",
                           asked.detail.empty() ? "Pacemaker or an administrator" : asked.detail,
                           who(fencing));
    }

    // For a request without a result.
    std::string forestalled_text(const topic& fencing) const {
        if (!fencing.has_ended(control::episode_end::unknown)) {
            return {};
        }
        const auto asker = std::ranges::find_if(topics_, [&](const topic& each) {
            return each.is_fenced() && has(fencing.others, each.node);
        });
        return asker == topics_.end()
                   ? "; no result is on record"
                   : fmt::format("; that was on {}, which was fenced first", who(*asker));
    }

    std::string begin_text(const topic& what) const {
        const auto between = between_text(what, names_);
        const auto because = because_text(what, tense::past, what.nodes.size() > 1);
        const auto on = what.network.empty() ? "" : " on " + what.network;
        switch (what.kind) {
            case kind::node_lost:
                return lost_text(what);
            case kind::links_down:
                return links_text(what);
            case kind::quorum_lost:
            case kind::node_left:
            case kind::resources_stopped:
                return deed_text(what);
            case kind::failures_cleaned:
                return deed_text(what) + ", from the time in which the ring carried that node";
            case kind::on_ring:
                return fmt::format("the ring took over Corosync's traffic {}", between);
            case kind::duplicates:
                return fmt::format(
                    "diskhb began to send Corosync's packets {} over the ring as well, to make up "
                    "for lost or late ones",
                    between);
            case kind::peers_on_ring:
                return fmt::format(
                    "the ring took over the traffic of other programs{} {} (such as DLM, DRBD or "
                    "ssh)",
                    on, between);
            case kind::relay:
                return fmt::format(
                    "{}{} through the shared volume, {}", deed_text(what), on,
                    what.detail.empty() ? "so that they still reached it" : "but " + what.detail);
            case kind::ring_closed:
            case kind::ring_stands_back:
                return deed_text(what) + because;
            case kind::standby:
                return deed_text(what) + because + ", so that Pacemaker moves its services";
            case kind::fencing:
                return fencing_text(what) + forestalled_text(what);
            case kind::unknown:
            case kind::nic_failed:
            case kind::network_split:
            case kind::network_faulty:
            case kind::volume_lost:
            case kind::daemon_silent:
                break;
        }
        return fault_step(what);
    }

    std::string result_text(const topic& fencing) const {
        if (!fencing.is_fenced()) {
            return fencing.has_ended(control::episode_end::failed)
                       ? fmt::format("the fencing of {} failed{}", who(fencing),
                                     in_brackets(fencing.detail))
                       : "";
        }
        return fencing.others.empty()
                   ? who(fencing) + " was fenced"
                   : fmt::format("{} fenced {}", list_text(fencing.others, names_), who(fencing));
    }

    // Empty if the end needs no step of its own.
    std::string end_text(const topic& what) const {
        const auto last = what.last_node == 0 ? "" : ", last of all " + name(what.last_node);
        const auto network = what.network.empty() ? "the network" : what.network;
        switch (what.kind) {
            case kind::nic_failed:
                return fmt::format("{} {} again on {}{}", network,
                                   what.reason == reason::no_carrier     ? "had a carrier"
                                   : what.reason == reason::address_lost ? "had its address"
                                                                         : "worked",
                                   who(what), last);
            case kind::network_split:
            case kind::network_faulty:
                return fmt::format("{} worked again {}", network, between_text(what, names_));
            case kind::volume_lost:
                return fmt::format("the shared volume worked again on {}{}", who(what), last);
            case kind::daemon_silent:
                return what.reason == reason::fell_silent
                           ? who(what) + " was heard again"
                           : fmt::format("diskhbd on {} wrote to the shared volume again",
                                         who(what));
            case kind::node_lost:
                return fmt::format("{} rejoined the cluster{}", list_text(what.nodes, names_),
                                   last);
            case kind::quorum_lost:
                return who(what) + " had quorum again";
            case kind::ring_closed:
                return fmt::format("diskhb opened the ring to {} again", who(what));
            case kind::ring_stands_back:
                return "diskhb used the ring again " + between_text(what, names_);
            case kind::standby:
                return "diskhb ended the standby of " + who(what);
            case kind::unknown:
            case kind::links_down:
            case kind::node_left:
            case kind::on_ring:
            case kind::duplicates:
            case kind::peers_on_ring:
            case kind::relay:
            case kind::fencing:
            case kind::resources_stopped:
            case kind::failures_cleaned:
                break;
        }
        return {};
    }

    // For what has no step for its end, or more than one begin.
    std::string extent_text(const topic& what) const {
        if (what.times > 1) {
            return fmt::format("; {} times, the last from {}{}", what.times,
                               clock_text(what.last_began_ms, what.began_ms),
                               what.kind == kind::fencing || names_resources(what.kind)
                                   ? ""
                                   : ", each for up to " + length_text(what.at_most_ms));
        }
        const bool has_length = role_of(what.kind) == role::carrier || what.kind == kind::relay ||
                                (what.kind == kind::links_down && outlasted_ == nullptr &&
                                 what.has_ended(control::episode_end::over));
        return has_length && !what.is_in_force() && what.at_most_ms > 0
                   ? "; that lasted " + length_text(what.at_most_ms)
                   : "";
    }

    std::string inaction_text() const {
        const auto first = first_.empty() ? kind::unknown : first_.front().kind;
        if (first == kind::node_lost && first_.front().reason != reason::kept_out) {
            return "diskhb took no action: the ring cannot keep a node whose Corosync is silent";
        }
        if (has_any(kind::volume_lost) || has_any(kind::daemon_silent)) {
            return fmt::format(
                "diskhb took no action: the ring needs {} on both ends, so Corosync had only its "
                "network",
                has_any(kind::daemon_silent) ? "diskhbd and the shared volume"
                                             : "the shared volume");
        }
        return first == kind::unknown || has_any(kind::links_down) || has_any(kind::node_lost) ||
                       has_any(kind::fencing)
                   ? "diskhb took no action"
                   : "diskhb took no action; no loss of Corosync's own links is on record";
    }

    void write_steps() {
        auto& steps = output_.steps;
        for (const auto& each : topics_) {
            steps.push_back({each.began_ms, begin_text(each) + extent_text(each)});
            const auto end = each.kind == kind::fencing                   ? result_text(each)
                             : each.has_ended(control::episode_end::over) ? end_text(each)
                                                                          : "";
            if (!end.empty()) {
                steps.push_back({each.until_ms, end + (each.times > 1 ? ", the last time" : "")});
            }
        }
        if (is_false_alarm()) {
            steps.push_back({topics_.front().began_ms,
                             "no loss of Corosync's own links is on record; a firewall may have "
                             "dropped only diskhbd's probes (UDP port 5404)"});
        }
        if (!has_acted()) {
            const auto at_ms = first_.empty() ? outage_.began_ms : first_.back().began_ms;
            steps.push_back({at_ms, inaction_text()});
        }
        std::ranges::stable_sort(steps, {}, &control::outage_step::time_ms);
        if (steps.size() > steps_max) {
            steps[steps_max].text = fmt::format(
                "{} further steps are left out; --json has them as "
                "episodes",
                steps.size() - steps_max);
            steps.resize(steps_max + 1);
        }
        if (!outage_.is_in_force) {
            steps.push_back({std::max(outage_.until_ms, steps.back().time_ms),
                             outage_.is_end_known ? "the outage was over"
                             : has_any(kind::fencing)
                                 ? "nothing later is on record"
                                 : "the record ends here, because diskhbd stopped or lost sight of "
                                   "the node; the outage may have lasted longer"});
        }
    }

    const outage& outage_;
    const watch::node_names& names_;
    const std::vector<topic> topics_;
    const std::vector<topic> first_;
    const fact* const outlasted_;
    control::outage_output output_;
};

}  // namespace

control::outage_output story_of(const outage& told, const watch::node_names& names) {
    return story_writer(told, names).write();
}

}  // namespace diskhb::history
