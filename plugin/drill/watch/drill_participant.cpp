// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/watch/drill_participant.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc32c.hpp"

namespace diskhb::drill {

using watch::interconnect_event;
using watch::interconnect_state;
using kind = watch::interconnect_event_kind;
using std::chrono::duration_cast;
using std::chrono::milliseconds;

namespace {

// Messages sent within this time after the cut was detected may still be delayed by the switch to
// the ring.
constexpr milliseconds switching_time{500};
// How long to wait for messages still in transit after the streams have ended.
constexpr milliseconds collect_time{10'000};
// The agents' hold is renewed while the network is cut, so that it ends even if we are killed. It
// outlasts the time that knet needs to return to the network, which grows with silence_ms.
constexpr milliseconds renew_interval{1000};
constexpr milliseconds aftermath{10'000};
// If the cut was short, knet may lose the network only after it is restored.
constexpr milliseconds aftermath_on_network{5000};

std::int64_t ns_of(watch::steady_time at) {
    return duration_cast<std::chrono::nanoseconds>(at.time_since_epoch()).count();
}

std::uint32_t ms_between(watch::steady_time from, watch::steady_time to) {
    return static_cast<std::uint32_t>(
        std::max<std::int64_t>(0, duration_cast<milliseconds>(to - from).count()));
}

std::uint64_t us_of(std::int64_t ns) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(0, ns) / 1000);
}

bool all_on_network(const interconnect_state& state) {
    return std::all_of(state.others.begin(), state.others.end(),
                       [](const auto& node) { return !node.is_member || node.on_network; });
}

}  // namespace

drill_actions drill_participant::on_message(const corosync::group_member& from,
                                            const group_message& message,
                                            const interconnect_state& state,
                                            steady_time delivered) {
    if (const auto* const first = std::get_if<drill_begin>(&message)) {
        if (!is_active_) {
            begin(from, *first, state, delivered);
        }
        return {};
    }
    if (std::holds_alternative<drill_end>(message) && elsewhere_ == from) {
        elsewhere_.reset();
    }
    if (!is_active_) {
        return {};
    }
    if (const auto* const data = std::get_if<drill_data>(&message)) {
        if (data->drill == plan_.drill) {
            take_data(from, *data, delivered);
        }
    } else if (from != coordinator_) {
        return {};
    } else if (const auto* const kind_of_cut = std::get_if<drill_spares_pings>(&message)) {
        spares_pings_ = kind_of_cut->drill == plan_.drill;
    } else if (const auto* const phase = std::get_if<drill_phase>(&message)) {
        if (phase->drill == plan_.drill) {
            const bool is_ours = from == corosync::group_member{node_id_, pid_};
            return enter(*phase, is_ours, delivered);
        }
    } else if (const auto* const end = std::get_if<drill_end>(&message)) {
        if (end->drill == plan_.drill && !ending_since_) {
            ending_since_ = delivered;
            return {send_to_group{make_data(true, delivered)}};
        }
    }
    return {};
}

bool drill_participant::is_bounded(const drill_begin& message) noexcept {
    return message.messages_per_s >= 1 && message.messages_per_s <= messages_per_s_max &&
           message.message_bytes <= message_bytes_max &&
           message.time_limit_ms <= time_limit_ms_max && message.silence_ms >= 100;
}

// Accepts only a drill that stays within our limits and includes this node, and only while no other
// drill is running.
void drill_participant::begin(const corosync::group_member& from, const drill_begin& message,
                              const interconnect_state& state, steady_time now) {
    const corosync::group_member self{state.local_node_id, pid_};
    if (!is_bounded(message)) {
        return;
    }
    if (is_elsewhere(now)) {
        if (from == self) {
            has_yielded_ = true;
            (void)give_up(refusal(now));
        }
        return;
    }
    if (!std::ranges::contains(message.participants, self)) {
        elsewhere_ = from;
        elsewhere_until_ = now + milliseconds(message.time_limit_ms);
        return;
    }
    // Forget the previous drill; keep only this node's pid and the names.
    *this = drill_participant(pid_, names_);
    is_active_ = true;
    plan_ = message;
    coordinator_ = from;
    node_id_ = state.local_node_id;
    begun_at_ = now;
    const auto most = std::uint64_t{message.messages_per_s} * message.time_limit_ms / 1000 + 1000;
    for (const auto& each : message.participants) {
        books_.emplace(each.node_id, book{each.pid, true, watch::sender_record(most)});
    }
}

std::string drill_participant::running_on(steady_time now) const {
    const auto& starter = is_active_ ? coordinator_ : elsewhere_.value_or(coordinator_);
    return is_active_ || is_elsewhere(now) ? watch::name_of_node(starter.node_id, names_) : "";
}

std::string drill_participant::refusal(steady_time now) const {
    if (is_active_) {
        return "is already taking part in a drill";
    }
    return is_elsewhere(now) ? "knows of another drill in progress, started on " + running_on(now)
                             : "";
}

bool drill_participant::confirms(const corosync::group_member& from,
                                 const drill_passed& message) const noexcept {
    const bool has_finished = ending_since_ && !is_active_ && problem_.empty();
    return has_finished && from == coordinator_ && message.drill == plan_.drill;
}

drill_actions drill_participant::enter(const drill_phase& message, bool is_ours, steady_time now) {
    if (message.part <= part_ || ending_since_) {
        return {};
    }
    part_ = message.part;
    if (part_ == drill_part::after) {
        back_at_ = now;
        auto actions = let_go();
        if (spares_pings_) {
            actions.emplace_back(hold_agents{cut_node_id_, aftermath_on_network});
        }
        return actions;
    }
    cut_at_ = now;
    hold_ = milliseconds(message.hold_ms);
    cut_node_id_ = message.for_all ? 0 : coordinator_.node_id;
    // On a slow cluster, this message may arrive after this node has given up.
    if ((!message.for_all && !is_ours) || !problem_.empty()) {
        return {};
    }
    holds_network_ = true;
    return {cut_network{hold_, spares_pings_}};
}

drill_actions drill_participant::on_cut(const std::string& problem, steady_time at) {
    if (!problem.empty()) {
        return give_up("the network could not be cut: " + problem);
    }
    cut_at_ = at;
    is_cut_ = true;
    // If this node has aborted the drill while the network was being cut, restore the network
    // immediately.
    return holds_network_ ? drill_actions{} : drill_actions{give_network_back{}};
}

void drill_participant::take_data(const corosync::group_member& from, const drill_data& data,
                                  steady_time now) {
    const auto found = books_.find(from.node_id);
    if (found == books_.end() || found->second.pid != from.pid) {
        return;
    }
    auto& record = found->second.record;
    if (data.checksum != crc32c_of(data.payload)) {
        record.count_corrupt();
    } else if (data.is_last) {
        record.accept_last(data.sequence, ns_of(now));
    } else {
        record.accept(data.sequence, ns_of(now));
        if (from.node_id == node_id_) {
            count_latency(data, now);
        }
    }
}

void drill_participant::count_latency(const drill_data& data, steady_time now) {
    std::size_t part = 0;
    const steady_time sent{std::chrono::nanoseconds(data.sent_ns)};
    if (part_ == drill_part::after) {
        part = 3;
    } else if (part_ == drill_part::during) {
        const auto switched_at = spares_pings_ ? cut_at_ : detected_at_;
        part = switched_at && sent > *switched_at + switching_time ? 2 : 1;
    }
    // sent_ns is untrusted: for a negative time or one in the future, the latency counts as 0.
    const bool is_possible = data.sent_ns >= 0 && data.sent_ns <= ns_of(now);
    latency_[part].add(is_possible ? ns_of(now) - data.sent_ns : 0);
    ++latency_messages_[part];
}

drill_actions drill_participant::on_group(const members& group) {
    const auto is_there = [&](const corosync::group_member& one) {
        return std::ranges::contains(group, one);
    };
    if (elsewhere_ && !is_there(*elsewhere_)) {
        elsewhere_.reset();
    }
    if (!is_active_) {
        return {};
    }
    for (auto& [node_id, each] : books_) {
        each.is_member = is_there({node_id, each.pid});
    }
    if (is_there(coordinator_)) {
        return {};
    }
    // The process running the drill has left the group. No message will tell this node to restore
    // its network, so it must do so now.
    is_active_ = false;
    return give_up("the node running the drill left without ending it");
}

drill_actions drill_participant::give_up(const std::string& why) {
    if (problem_.empty()) {
        problem_ = why;
    }
    return let_go();
}

drill_actions drill_participant::let_go() {
    return std::exchange(holds_network_, false) ? drill_actions{give_network_back{}}
                                                : drill_actions{};
}

drill_actions drill_participant::on_events(std::span<const interconnect_event> events,
                                           const interconnect_state& state, steady_time now) {
    if (!is_active_) {
        return {};
    }
    for (const auto& event : events) {
        membership_changes_ += event.kind == kind::members ? 1 : 0;
        quorum_losses_ += event.kind == kind::inquorate ? 1 : 0;
        ring_losses_ += event.kind == kind::ring_lost ? 1 : 0;
        if (event.kind == kind::network_lost && part_ == drill_part::during && !detected_at_) {
            detected_at_ = now;
        }
        has_ended_early_ = has_ended_early_ ||
                           (event.kind == kind::network_back && is_cut_ && now < cut_at_ + hold_);
    }
    auto actions = tick(state, now);
    if (part_ == drill_part::after && !restored_at_ && all_on_network(state)) {
        restored_at_ = now;
        actions.emplace_back(hold_agents{cut_node_id_, aftermath_on_network});
    }
    return actions;
}

std::string drill_participant::what_is_wrong(const interconnect_state& state,
                                             steady_time now) const {
    if (state.corosync != watch::corosync_state::running) {
        return fmt::format("Corosync is {}; see its log", watch::name_of(state.corosync));
    }
    if (!state.is_quorate || quorum_losses_ != 0) {
        return "quorum was lost; see diskhb status, and Corosync's log";
    }
    if (membership_changes_ != 0) {
        return "the membership changed; see diskhb status, and Corosync's log";
    }
    if (ring_losses_ != 0) {
        return "the ring lost its connection to a node; see diskhb status, and the log of diskhbd";
    }
    if (has_ended_early_) {
        return "the network came back during the cut: another program, such as a firewall reload, "
               "has probably removed the nftables table inet diskhb_drill; prevent that and repeat "
               "the drill";
    }
    for (const auto& [node_id, each] : books_) {
        const auto last_ns = std::max(each.record.last_at_ns(), ns_of(begun_at_));
        const auto silence_ms = (ns_of(now) - last_ns) / 1'000'000;
        if (silence_ms > plan_.silence_ms) {
            return fmt::format("no message from {} for {} ms: {}",
                               watch::name_of_node(node_id, names_), silence_ms,
                               part_ == drill_part::before
                                   ? too_slow_text
                                   : "the ring has stalled, or a node is overloaded; run diskhb "
                                     "status and diskhb measure");
        }
    }
    return {};
}

drill_actions drill_participant::tick(const interconnect_state& state, steady_time now) {
    if (!is_active_) {
        return {};
    }
    drill_actions actions;
    if (now - begun_at_ > milliseconds(plan_.time_limit_ms)) {
        is_active_ = false;
        return give_up("the drill took too long");
    }
    // Check for problems even before the cut: cutting the network must not make an existing problem
    // worse.
    if (part_ != drill_part::after && !ending_since_) {
        if (const auto wrong = what_is_wrong(state, now); !wrong.empty()) {
            actions = give_up(wrong);
        }
    }
    if (part_ == drill_part::during && now < cut_at_ + hold_ && now >= renew_at_) {
        renew_at_ = now + renew_interval;
        actions.emplace_back(
            hold_agents{cut_node_id_, aftermath + 2 * milliseconds(plan_.silence_ms)});
    }
    if (!ending_since_) {
        send_due(actions, now);
    } else if (has_all() || now - *ending_since_ > collect_time) {
        is_active_ = false;
        actions.emplace_back(std::in_place_type<send_to_group>, report());
    }
    return actions;
}

void drill_participant::send_due(drill_actions& actions, steady_time now) {
    const auto due =
        static_cast<std::uint64_t>(ms_between(begun_at_, now)) * plan_.messages_per_s / 1000;
    for (unsigned i = 0; i < burst_max && sequence_ < due; ++i) {
        actions.emplace_back(std::in_place_type<send_to_group>, make_data(false, now));
        ++sequence_;
    }
}

drill_data drill_participant::make_data(bool is_last, steady_time now) const {
    drill_data data;
    data.drill = plan_.drill;
    data.is_last = is_last;
    data.sequence = sequence_;
    data.sent_ns = ns_of(now);
    data.payload.resize(plan_.message_bytes);
    // A different pattern for each message, so that mixed-up payloads are detected.
    auto word = (sequence_ + node_id_) * 0x9e3779b97f4a7c15ULL;
    for (auto& each : data.payload) {
        each = static_cast<std::byte>(word >> 56);
        word += 0x9e3779b97f4a7c15ULL;
    }
    data.checksum = crc32c_of(data.payload);
    return data;
}

// Whether the last message of every participant has arrived. Ignores nodes that have left the
// group, because they do not send one.
bool drill_participant::has_all() const {
    return std::all_of(books_.begin(), books_.end(), [](const auto& each) {
        return !each.second.is_member || each.second.record.sent().has_value();
    });
}

drill_report drill_participant::report() const {
    drill_report made;
    made.drill = plan_.drill;
    made.name = watch::name_of_node(node_id_, names_);
    for (const auto& [node_id, each] : books_) {
        const auto& record = each.record;
        made.senders.push_back({node_id, record.received(), record.lost(), record.duplicated(),
                                record.reordered(), record.corrupt(), record.sent().has_value(),
                                us_of(record.longest_gap_ns())});
    }
    for (std::size_t part = 0; part < latency_parts; ++part) {
        const auto us = [](std::int64_t value) { return static_cast<std::uint64_t>(value); };
        made.latency.push_back({latency_messages_[part], us(latency_[part].percentile_us(0.5)),
                                us(latency_[part].percentile_us(0.99)),
                                us(latency_[part].max_us())});
    }
    made.quorum_losses = quorum_losses_;
    made.membership_changes = membership_changes_;
    made.ring_losses = ring_losses_;
    if (detected_at_) {
        made.detected_ms = ms_between(cut_at_, *detected_at_);
    }
    if (restored_at_) {
        made.back_ms = ms_between(back_at_, *restored_at_);
    }
    made.problem = problem_;
    return made;
}

}  // namespace diskhb::drill
