// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/drill_trace.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

namespace diskhb::cli {
namespace {

// Extends the last span, or appends `next` if it differs.
void append_span(std::vector<chart_span>& spans, chart_span next) {
    if (!spans.empty() && spans.back().shade == next.shade && spans.back().text == next.text) {
        spans.back().to = next.to;
    } else {
        spans.push_back(std::move(next));
    }
}

chart_span gap_span(double from_s, double to_s) {
    return {from_s, to_s, tone::warning,
            fmt::format("gap of {}", latency_text((to_s - from_s) * 1e6))};
}

tone tone_of(watch::carrier carrier) {
    return carrier == watch::carrier::network   ? tone::good
           : carrier == watch::carrier::nothing ? tone::bad
                                                : tone::ring;
}

}  // namespace

drill_trace::drill_trace(drill::drill_plan plan, const watch::interconnect_state& state,
                         steady_time now)
    : plan_(std::move(plan)), node_id_(state.local_node_id), began_(now) {
    for (const auto& each : plan_.participants) {
        streams_[each.node_id].pid = each.pid;
    }
    on_state(state, now);
}

double drill_trace::seconds_at(steady_time at) const {
    return std::chrono::duration<double>(at - began_).count();
}

// A shorter time between two messages is normal.
double drill_trace::gap_min_s() const { return std::max(0.1, 3.0 / plan_.messages_per_s); }

void drill_trace::extend_lane(const std::string& title, tone shade, const std::string& text) {
    auto lane = std::ranges::find(lanes_, title, &chart_lane::title);
    if (lane == lanes_.end()) {
        lane = lanes_.insert(lane, chart_lane{title, {}});
    } else {
        lane->spans.back().to = end_s_;
    }
    append_span(lane->spans, {end_s_, end_s_, shade, text});
}

void drill_trace::on_state(const watch::interconnect_state& state, steady_time now) {
    end_s_ = seconds_at(now);
    if (state.corosync != watch::corosync_state::running) {
        for (const auto& lane : lanes_) {
            extend_lane(lane.title, tone::plain, "not known");
        }
        return;
    }
    auto runs_on = state.runs_on;
    const bool passes_only_pings = plan_.spares_pings && cut_s_ && !restored_s_;
    if (passes_only_pings && runs_on == watch::carrier::network) {
        runs_on = watch::carrier::ring;
    }
    extend_lane("Cluster runs on", tone_of(runs_on), watch::name_of(runs_on));
    const auto members = state.members.size();
    const auto quorate = members < plan_.participants.size() ? tone::warning : tone::good;
    extend_lane("Quorum", state.is_quorate ? quorate : tone::bad,
                fmt::format("{}, members: {}", state.is_quorate ? "quorate" : "lost", members));
    for (const auto& [link, is_up] : {std::pair("Network", &watch::node_view::on_network),
                                      std::pair("Ring", &watch::node_view::on_ring)}) {
        for (const auto& node : state.others) {
            const auto title =
                fmt::format("{} to {}", link, watch::name_of_node(node.node_id, plan_.names));
            if (node.*is_up && passes_only_pings && is_up == &watch::node_view::on_network) {
                extend_lane(title, tone::bad, "cut");
            } else {
                extend_lane(title, node.*is_up ? tone::good : tone::bad,
                            node.*is_up ? "up" : "down");
            }
        }
    }
}

void drill_trace::on_cut(bool is_cut, steady_time at) {
    (is_cut ? cut_s_ : restored_s_) = seconds_at(at);
}

void drill_trace::on_data(const corosync::group_member& from, const drill::drill_data& data,
                          steady_time delivered) {
    const auto found = streams_.find(from.node_id);
    if (data.drill != plan_.drill || found == streams_.end() || found->second.pid != from.pid) {
        return;
    }
    auto& sender = found->second;
    const auto at_s = seconds_at(delivered);
    const auto since_s = std::exchange(sender.last_s, at_s);
    if (sender.spans.empty() || at_s - since_s < gap_min_s()) {
        append_span(sender.spans,
                    {sender.spans.empty() ? at_s : since_s, at_s, tone::good, "arriving"});
    } else {
        sender.spans.push_back(gap_span(since_s, at_s));
    }
    sender.is_complete = sender.is_complete || data.is_last;
    const steady_time sent{std::chrono::nanoseconds(data.sent_ns)};
    if (from.node_id == node_id_ && !data.is_last && sent >= began_ && sent <= delivered) {
        latencies_.push_back({seconds_at(sent), (at_s - seconds_at(sent)) * 1e6});
    }
}

void drill_trace::on_event(const std::string& text, steady_time now) {
    events_.push_back({tone::plain, fmt::format("{:.2f} s", seconds_at(now)), text});
}

chart_axis drill_trace::axis() const {
    auto made = seconds_axis(end_s_);
    if (cut_s_) {
        made.band = chart_span{*cut_s_, restored_s_.value_or(end_s_), tone::plain, "network cut"};
    }
    return made;
}

lane_chart drill_trace::time_line() const {
    lane_chart chart{
        fmt::format(
            "As seen from {}. {} A block in a row of messages is a gap: no message arrived for {} "
            "or more.",
            watch::name_of_node(node_id_, plan_.names),
            plan_.spares_pings
                ? "The cut drops Corosync's messages, but not the pings that keep its link up."
                : "A link counts as up until Corosync detects its loss.",
            latency_text(gap_min_s() * 1e6)),
        axis(), lanes_};
    if (!cut_s_) {
        chart.caption += " No cut of the network was recorded.";
    } else if (!restored_s_) {
        chart.caption += " The end of the cut was not recorded.";
    }
    for (const auto& [node_id, sender] : streams_) {
        chart.lanes.push_back(
            {fmt::format("Messages from {}", watch::name_of_node(node_id, plan_.names)),
             sender.spans});
        if (!sender.is_complete && end_s_ - sender.last_s >= gap_min_s()) {
            chart.lanes.back().spans.push_back({sender.last_s, end_s_, tone::bad, "missing"});
        }
    }
    return chart;
}

latency_chart drill_trace::latencies() const {
    // At most 300 points, however long the drill is.
    const double step_s = std::max(gap_min_s(), std::ceil(end_s_ / 30) / 10);
    std::map<double, std::vector<double>> steps;
    for (const auto& each : latencies_) {
        steps[(std::floor(each.at / step_s) + 0.5) * step_s].push_back(each.us);
    }
    chart_curve slowest{"slowest", {}};
    chart_curve median{"median", {}};
    for (auto& [at_s, times_us] : steps) {
        std::ranges::sort(times_us);
        slowest.points.push_back({at_s, times_us.back()});
        median.points.push_back({at_s, times_us[times_us.size() / 2]});
    }
    return {fmt::format("The time until Corosync delivers a message back to its sender, for the "
                        "messages that {} sent in each {}. The scale is logarithmic.",
                        watch::name_of_node(node_id_, plan_.names), latency_text(step_s * 1e6)),
            axis(),
            {slowest, median},
            chart_mark{1000.0 * static_cast<double>(plan_.latency_max.count()),
                       "limit for 99 % on the ring"},
            1.5 * step_s};
}

}  // namespace diskhb::cli
