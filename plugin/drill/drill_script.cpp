// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/drill_script.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::drill {

using std::chrono::milliseconds;

const char* name_of(drill_stage value) noexcept {
    constexpr std::array names = {"before", "during", "after", "counting", "done"};
    return names[static_cast<std::size_t>(value)];
}

drill_actions drill_script::start(steady_time now) {
    since_ = now;
    const auto time_limit =
        plan_.before + plan_.during + plan_.after + return_timeout + report_timeout + 2 * slack;
    drill_begin first;
    first.drill = plan_.drill;
    first.messages_per_s = plan_.messages_per_s;
    first.message_bytes = plan_.message_bytes;
    first.time_limit_ms = static_cast<std::uint32_t>(milliseconds(time_limit).count());
    first.silence_ms = static_cast<std::uint32_t>(plan_.silence.count());
    first.participants = plan_.participants;
    if (plan_.spares_pings) {
        return {send_to_group{first}, send_to_group{drill_spares_pings{plan_.drill}}};
    }
    return {send_to_group{first}};
}

drill_actions drill_script::tick(const watch::interconnect_state& state,
                                 const drill_participant& own, steady_time now) {
    stop(own.problem());
    const auto lasted = now - since_;
    has_returned_ = state.runs_on == watch::carrier::network;
    switch (stage_) {
        case drill_stage::before:
            if (!has_returned_) {
                stop("the network failed before the cut; see diskhb status");
            }
            if (const auto slow = why_too_slow(static_cast<std::uint64_t>(own.network_us_p99()));
                lasted >= plan_.before && !slow.empty()) {
                stop(fmt::format("{}: {}", slow, too_slow_text));
            }
            if (!stopped_.empty()) {
                return enter(drill_stage::counting, now);
            }
            return lasted >= plan_.before ? enter(drill_stage::during, now) : drill_actions{};
        case drill_stage::during:
            return lasted >= plan_.during || !stopped_.empty() ? enter(drill_stage::after, now)
                                                               : drill_actions{};
        case drill_stage::after:
            if ((lasted >= plan_.after && has_returned_) ||
                lasted >= plan_.after + return_timeout) {
                return enter(drill_stage::counting, now);
            }
            return {};
        case drill_stage::counting:
            return reports_.size() == plan_.participants.size() || lasted >= report_timeout
                       ? enter(drill_stage::done, now)
                       : drill_actions{};
        case drill_stage::done:
            break;
    }
    return {};
}

drill_actions drill_script::enter(drill_stage next, steady_time now) {
    stage_ = next;
    since_ = now;
    drill_phase phase;
    phase.drill = plan_.drill;
    phase.for_all = plan_.for_all;
    phase.hold_ms = static_cast<std::uint32_t>(hold().count());
    if (next == drill_stage::during) {
        phase.part = drill_part::during;
        return {send_to_group{phase}};
    }
    if (next == drill_stage::after) {
        // Restore this node's network immediately, because the message may take a long time to
        // arrive, even on this node.
        phase.part = drill_part::after;
        return {give_network_back{}, send_to_group{phase}};
    }
    if (next == drill_stage::counting) {
        return {give_network_back{}, send_to_group{drill_end{plan_.drill}}};
    }
    return {};
}

void drill_script::stop(const std::string& why) {
    if (stopped_.empty()) {
        stopped_ = why;
    }
}

void drill_script::on_message(const corosync::group_member& from, const group_message& message) {
    const auto is_ours = [&](const auto* report) {
        return report && report->drill == plan_.drill &&
               std::ranges::contains(plan_.participants, from);
    };
    if (const auto* const report = std::get_if<drill_report>(&message); is_ours(report)) {
        reports_.insert_or_assign(from.node_id, *report);
    } else if (const auto* const tcp = std::get_if<drill_tcp_report>(&message); is_ours(tcp)) {
        connections_.insert_or_assign(from.node_id, tcp->connections);
    }
}

// A connection that pauses for the whole cut has not used the ring, however short the cut was.
void drill_script::judge_connections(drill_result& result) const {
    result.connections = connections_;
    const auto limit = std::min(tcp_pause_max, plan_.during);
    for (const auto& [node_id, books] : connections_) {
        for (const auto& each : books) {
            const auto which = fmt::format("{}: the TCP connection to {} at {}", name(node_id),
                                           name(each.node_id), each.address);
            if (each.is_lost) {
                result.failures.push_back(which + " was lost; run diskhb check");
            } else if (milliseconds(each.longest_pause_ms) >= limit) {
                result.failures.push_back(
                    fmt::format("{} paused for {} ms, but the limit is {} ms; run diskhb check",
                                which, each.longest_pause_ms, limit.count()));
            }
        }
    }
}

// Empty if this latency is within the limit.
std::string drill_script::why_too_slow(std::uint64_t us_p99) const {
    return std::chrono::microseconds(us_p99) <= plan_.latency_max
               ? ""
               : fmt::format("99 % of the messages took up to {:.1f} ms, but the limit is {} ms",
                             static_cast<double>(us_p99) / 1000, plan_.latency_max.count());
}

void drill_script::judge(const drill_report& report, std::uint32_t node_id,
                         drill_result& result) const {
    const auto fail = [&](const std::string& why) {
        result.failures.push_back(fmt::format("{}: {}", name(node_id), why));
    };
    if (!report.problem.empty() && report.problem != stopped_) {
        fail(report.problem);
    }
    if (report.quorum_losses != 0) {
        fail(fmt::format("quorum was lost {} times", report.quorum_losses));
    }
    if (report.membership_changes != 0) {
        fail(fmt::format("the membership changed {} times", report.membership_changes));
    }
    if (report.ring_losses != 0) {
        fail(fmt::format("the ring lost its connection to a node {} times", report.ring_losses));
    }
    for (const auto& sender : report.senders) {
        result.longest_gap_us = std::max(result.longest_gap_us, sender.longest_gap_us);
        result.delivered += sender.received;
        result.expected += sender.received + sender.lost;
        result.lost += sender.lost;
        if (sender.lost != 0 || sender.duplicated != 0 || sender.reordered != 0 ||
            sender.corrupt != 0) {
            fail(
                fmt::format("of {}'s messages, {} were lost, {} duplicated, {} out of order, {} "
                            "damaged",
                            name(sender.node_id), sender.lost, sender.duplicated, sender.reordered,
                            sender.corrupt));
        } else if (!sender.is_complete) {
            fail(fmt::format("the last message from {} did not arrive", name(sender.node_id)));
        }
    }
    constexpr std::size_t on_ring = 2;
    if (report.latency.size() > on_ring) {
        if (const auto slow = why_too_slow(report.latency[on_ring].us_p99); !slow.empty()) {
            fail(fmt::format("too slow on the ring: {}; run diskhb measure", slow));
        } else if (report.latency[on_ring].messages == 0 && stopped_.empty()) {
            fail("no message went over the ring; repeat the drill with more --seconds");
        }
    }
}

drill_result drill_script::result() const {
    drill_result result;
    result.reports = reports_;
    if (!stopped_.empty()) {
        result.failures.push_back("drill aborted: " + stopped_);
    }
    if (stage_ == drill_stage::done && !has_returned_) {
        result.failures.push_back("the network did not come back on this node; see diskhb status");
    }
    for (const auto& each : plan_.participants) {
        const auto found = reports_.find(each.node_id);
        if (found == reports_.end()) {
            result.failures.push_back(
                fmt::format("{} did not report its results; see the log of diskhb-watch there",
                            name(each.node_id)));
            continue;
        }
        const auto& report = found->second;
        judge(report, each.node_id, result);
        if (stopped_.empty() && !report.detected_ms && !plan_.spares_pings) {
            result.failures.push_back(fmt::format(
                "{} did not notice the loss of the network; repeat the drill with more --seconds",
                name(each.node_id)));
        }
        if (report.detected_ms) {
            result.detected_ms = std::max(result.detected_ms.value_or(0), *report.detected_ms);
        }
    }
    judge_connections(result);
    result.has_passed = stage_ == drill_stage::done && result.failures.empty();
    return result;
}

}  // namespace diskhb::drill
