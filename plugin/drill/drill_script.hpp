// SPDX-License-Identifier: BSD-3-Clause
// Controls a fire drill. Runs on the node that started the drill. All nodes send messages while the
// script cuts the network and later restores it. Then the nodes count the messages that they have
// received, and the script evaluates their reports. A pure state machine; this node's own part as a
// participant is in drill_participant. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "plugin/drill/watch/drill_participant.hpp"

namespace diskhb::drill {

struct drill_plan {
    std::uint64_t drill = 0;
    std::uint32_t messages_per_s = 100;
    std::uint32_t message_bytes = 1024;
    bool for_all = false;       // every node loses its network, not only this one
    bool spares_pings = false;  // see drill_limits
    // Durations of the stages. `before` should be longer than 10 s: for 10 s after a link was down,
    // knet takes longer to detect another failure (doc/design/corosync-timers.md, "back-off").
    std::chrono::milliseconds before{};
    std::chrono::milliseconds during{};       // traffic while the network is cut
    std::chrono::milliseconds after{};        // traffic after the network is restored
    std::chrono::milliseconds silence{};      // a longer gap in a stream aborts the cut
    std::chrono::milliseconds latency_max{};  // limit for 99 % of the messages sent over the ring
    std::vector<corosync::group_member> participants;  // including this node
    watch::node_names names;
};

enum class drill_stage { before, during, after, counting, done };
const char* name_of(drill_stage value) noexcept;

struct drill_result {
    bool has_passed = false;
    std::vector<std::string> failures;              // why the drill failed, one sentence each
    std::map<std::uint32_t, drill_report> reports;  // by node id
    std::map<std::uint32_t, std::vector<tcp_book>> connections;  // by the node that opened them
    std::optional<std::uint32_t> detected_ms;  // time until the slowest node detected the cut
    std::uint64_t longest_gap_us = 0;
    std::uint64_t expected = 0;  // expected number of deliveries: `delivered` + `lost`
    std::uint64_t delivered = 0;
    std::uint64_t lost = 0;
    std::optional<std::uint64_t> packets_copied;  // by this node; set by the caller, if it copies
};

class drill_script {
  public:
    // return_timeout: how much longer the stage `after` may last if the network has not returned.
    // report_timeout: how long to wait for the participants' reports after that stage.
    static constexpr std::chrono::seconds return_timeout{30};
    static constexpr std::chrono::seconds report_timeout{15};
    // Added to the participants' own time limits, so that the script ends the drill before they do.
    static constexpr std::chrono::seconds slack{5};
    // What the switch to the ring and TCP's retransmission may take together.
    static constexpr std::chrono::milliseconds tcp_pause_max{4000};

    using steady_time = watch::steady_time;

    explicit drill_script(drill_plan plan) : plan_(std::move(plan)) {}

    drill_actions start(steady_time now);
    // `own`: this process's participant.
    drill_actions tick(const watch::interconnect_state& state, const drill_participant& own,
                       steady_time now);
    // Takes the participants' reports, and ignores other messages.
    void on_message(const corosync::group_member& from, const group_message& message);
    // Ends the drill as soon as possible, after restoring the network.
    void stop(const std::string& why);

    drill_stage stage() const noexcept { return stage_; }
    // The maximum duration of the cut, whatever happens.
    std::chrono::milliseconds hold() const noexcept { return plan_.during + slack; }
    // Valid when stage() is `done`.
    drill_result result() const;

  private:
    drill_actions enter(drill_stage next, steady_time now);
    std::string name(std::uint32_t node_id) const {
        return watch::name_of_node(node_id, plan_.names);
    }
    std::string why_too_slow(std::uint64_t us_p99) const;
    void judge_connections(drill_result& result) const;
    void judge(const drill_report& report, std::uint32_t node_id, drill_result& result) const;

    drill_plan plan_;
    drill_stage stage_ = drill_stage::before;
    steady_time since_{};
    std::string stopped_;  // why the drill ended early; otherwise empty
    bool has_returned_ = false;
    std::map<std::uint32_t, drill_report> reports_;
    std::map<std::uint32_t, std::vector<tcp_book>> connections_;
};

}  // namespace diskhb::drill
