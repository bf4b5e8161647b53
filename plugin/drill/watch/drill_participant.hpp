// SPDX-License-Identifier: BSD-3-Clause
// One node's part in a fire drill: it streams numbered messages to the group, records the messages
// of the other nodes, and cuts and restores its network when the node that runs the drill tells it
// to. If anything goes wrong, it restores the network on its own, without waiting for a message. A
// pure state machine: it returns the actions that the caller must carry out. Not thread-safe.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "plugin/drill/watch/stream_record.hpp"
#include "plugin/health/group_message.hpp"
#include "plugin/history/event_text.hpp"

namespace diskhb::drill {

// Actions that a participant requests.
struct send_to_group {
    group_message message;
};
struct cut_network {
    std::chrono::milliseconds hold{};
    bool spares_pings = false;
};
struct give_network_back {};
// Makes the resource agents overlook the cut, until the next such action or for at most `time`.
struct hold_agents {
    std::uint32_t node_id = 0;  // whose network is cut; 0: that of every node
    std::chrono::milliseconds time{};
};
using drill_action = std::variant<send_to_group, cut_network, give_network_back, hold_agents>;
using drill_actions = std::vector<drill_action>;

inline constexpr const char* too_slow_text =
    "the cluster is too slow even on its network; look for an overloaded node or network";

class drill_participant {
  public:
    // A participant ignores a drill that exceeds these limits, regardless of which node started it.
    static constexpr std::uint32_t messages_per_s_max = 1000;
    static constexpr std::uint32_t message_bytes_max = 16 * 1024;
    static constexpr std::uint32_t time_limit_ms_max = 300'000;
    // Maximum number of due messages sent in one tick.
    static constexpr unsigned burst_max = 50;
    // The interval at which to call tick() while is_active() returns true.
    static constexpr std::chrono::milliseconds tick_interval{5};

    using steady_time = watch::steady_time;
    using members = std::vector<corosync::group_member>;

    drill_participant(std::uint32_t pid, watch::node_names names)
        : pid_(pid), names_(std::move(names)) {}

    bool is_active() const noexcept { return is_active_; }
    // The name of the node that runs a drill now, with or without this process; otherwise empty.
    std::string running_on(steady_time now) const;
    // Why this node would refuse another drill now; empty if it would not. The group runs one drill
    // at a time: all nodes receive messages in the same order, so if two drills are started
    // simultaneously, all accept the same one.
    std::string refusal(steady_time now) const;

    // `state`: the interconnect's current state. `delivered`: when the message arrived.
    drill_actions on_message(const corosync::group_member& from, const group_message& message,
                             const watch::interconnect_state& state, steady_time delivered);
    drill_actions on_group(const members& group);
    // `events`: changes in the connections between the nodes. `state`: the state after these
    // events.
    drill_actions on_events(std::span<const watch::interconnect_event> events,
                            const watch::interconnect_state& state, steady_time now);
    // The result of the action cut_network. If `problem` is empty, the network was cut at `at` or
    // slightly later; otherwise `problem` is the reason why it was not cut.
    drill_actions on_cut(const std::string& problem, steady_time at);
    // Call whenever the network is being restored, regardless of which action requested it.
    void on_given_back() noexcept { is_cut_ = false; }
    drill_actions tick(const watch::interconnect_state& state, steady_time now);

    // Why the network was restored early or not cut; empty if neither has happened.
    const std::string& problem() const noexcept { return problem_; }
    // The time within which 99 % of this node's messages have arrived before the cut.
    std::int64_t network_us_p99() const { return latency_[0].percentile_us(0.99); }
    // Whether this process started a drill, but another drill began first.
    bool has_yielded() const noexcept { return has_yielded_; }
    // Whether the message is about the last drill, in which this node took part to the end without
    // a problem.
    bool confirms(const corosync::group_member& from, const drill_passed& message) const noexcept;

  private:
    struct book {
        std::uint32_t pid = 0;
        bool is_member = true;
        watch::sender_record record;
    };

    void begin(const corosync::group_member& from, const drill_begin& message,
               const watch::interconnect_state& state, steady_time now);
    static bool is_bounded(const drill_begin& message) noexcept;
    bool is_elsewhere(steady_time now) const noexcept {
        return elsewhere_ && now < elsewhere_until_;
    }
    drill_actions enter(const drill_phase& message, bool is_ours, steady_time now);
    void take_data(const corosync::group_member& from, const drill_data& data, steady_time now);
    void count_latency(const drill_data& data, steady_time now);
    drill_actions give_up(const std::string& why);
    drill_actions let_go();
    std::string what_is_wrong(const watch::interconnect_state& state, steady_time now) const;
    void send_due(drill_actions& actions, steady_time now);
    drill_data make_data(bool is_last, steady_time now) const;
    bool has_all() const;
    drill_report report() const;

    std::uint32_t pid_;
    watch::node_names names_;
    bool is_active_ = false;
    bool has_yielded_ = false;
    // The node that started a drill in which this node is not taking part, and the latest time at
    // which that drill ends.
    std::optional<corosync::group_member> elsewhere_;
    steady_time elsewhere_until_{};
    drill_begin plan_;
    corosync::group_member coordinator_;
    std::uint32_t node_id_ = 0;
    std::map<std::uint32_t, book> books_;  // by node id
    drill_part part_ = drill_part::before;
    bool holds_network_ = false;  // the network is cut or about to be
    bool is_cut_ = false;
    bool spares_pings_ = false;
    std::uint32_t cut_node_id_ = 0;     // as in hold_agents
    steady_time renew_at_{};            // of hold_agents
    std::chrono::milliseconds hold_{};  // the longest time for which the network stays cut
    bool has_ended_early_ = false;      // the network worked although this node had cut it
    steady_time begun_at_{};
    steady_time cut_at_{};
    steady_time back_at_{};
    std::optional<steady_time> detected_at_;
    std::optional<steady_time> restored_at_;  // when the restored network was detected
    std::optional<steady_time> ending_since_;
    std::uint64_t sequence_ = 0;
    std::array<watch::latency_histogram, latency_parts> latency_;
    std::array<std::uint64_t, latency_parts> latency_messages_{};
    std::uint32_t quorum_losses_ = 0;
    std::uint32_t membership_changes_ = 0;
    std::uint32_t ring_losses_ = 0;
    std::string problem_;
};

}  // namespace diskhb::drill
