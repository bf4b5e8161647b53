// SPDX-License-Identifier: BSD-3-Clause
// Records the course of a drill as the node that runs it sees it, and turns it into charts. It uses
// only this node's clock, and needs nothing from the other nodes but their streams. Pure; not
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "plugin/drill/drill_script.hpp"
#include "plugin/history/event_text.hpp"
#include "plugin/text/page.hpp"

namespace diskhb::cli {

class drill_trace {
  public:
    using steady_time = watch::steady_time;

    drill_trace(drill::drill_plan plan, const watch::interconnect_state& state, steady_time now);

    // Call often: the time-line ends at the last call.
    void on_state(const watch::interconnect_state& state, steady_time now);
    void on_cut(bool is_cut, steady_time at);
    void on_data(const corosync::group_member& from, const drill::drill_data& data,
                 steady_time delivered);
    void on_event(const std::string& text, steady_time now);

    const drill::drill_plan& plan() const noexcept { return plan_; }
    const std::vector<page_entry>& events() const noexcept { return events_; }
    lane_chart time_line() const;
    latency_chart latencies() const;

  private:
    // The messages from one participant.
    struct stream {
        std::uint32_t pid = 0;
        double last_s = 0;
        bool is_complete = false;
        std::vector<chart_span> spans;
    };

    double seconds_at(steady_time at) const;
    double gap_min_s() const;
    chart_axis axis() const;
    void extend_lane(const std::string& title, tone shade, const std::string& text);

    drill::drill_plan plan_;
    std::uint32_t node_id_;
    steady_time began_;
    double end_s_ = 0;
    std::optional<double> cut_s_;
    std::optional<double> restored_s_;
    std::vector<chart_lane> lanes_;
    std::map<std::uint32_t, stream> streams_;  // by node id
    std::vector<chart_point> latencies_;       // of this node's messages, by the time of sending
    std::vector<page_entry> events_;
};

}  // namespace diskhb::cli
