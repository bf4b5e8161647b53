// SPDX-License-Identifier: BSD-3-Clause
// Determines whether the cluster is running on the network or on the ring, as seen from this node.
// A pure state machine that processes reports about Corosync, its links and its quorum. The time is
// passed in, always from the same steady clock. Not thread-safe.
//
// Events refer only to members of the current membership, not to nodes that have left it or have
// not joined it yet. A node that has died remains a member until totem declares it lost, so its
// loss is reported first as a lost network, then as `members`. A link to a new member may take time
// to come up: it counts as lost only if it is not up within settle_time. The same
// time applies to the ring after maintenance; during maintenance, its loss is not reported.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "plugin/corosync/node_paths.hpp"

namespace diskhb::watch {

// The links that carry the cluster's messages, as seen from this node.
enum class carrier {
    nothing,  // no other member is reachable, or there is no other member
    network,  // all reachable members are reached over the network
    both,     // some reachable members, but at most half, are reached only over the ring
    ring,     // the network is lost: more than half are reached only over the ring
};
const char* name_of(carrier value) noexcept;

enum class corosync_state {
    unknown,  // no report yet
    running,
    silent,  // connected, but not responding
    gone,
};
const char* name_of(corosync_state value) noexcept;

enum class interconnect_event_kind {
    started,          // the first complete state is known
    network_lost,     // members are no longer reachable over the network
    network_back,     // members are reachable over the network again
    on_ring,          // members are now reachable only over the ring
    ring_lost,        // members are no longer reachable over the ring
    ring_back,        // members are reachable over the ring again
    cut_off,          // no other member is reachable
    inquorate,        // this node has no quorum, according to votequorum
    quorate,          // this node has quorum again
    members,          // the membership has changed
    corosync_silent,  // nothing was received from Corosync for at least silence()
    corosync_gone,    // Corosync is not running
    corosync_back,    // Corosync is responding again
    // The begins and ends of actions. They come from diskhbd's episodes, not from this machine.
    ring_closed,
    ring_closed_end,
    fencing,
    fencing_end,
};
const char* name_of(interconnect_event_kind value) noexcept;

struct interconnect_event {
    interconnect_event_kind kind = interconnect_event_kind::started;
    std::vector<std::uint32_t> node_ids;  // the affected nodes, in ascending order
    std::string cause{};                  // added by the caller, if diskhbd has closed the link
    std::string reason{};                 // of an action, as in episode.hpp
    std::string result{};                 // likewise, at its end
};

using steady_time = std::chrono::steady_clock::time_point;

// Inputs of the state machine. A tick means only that time has passed.
struct corosync_gone {
    corosync::error_code why;
};
struct tick {};
struct quorum_report {
    bool is_quorate = false;
    std::vector<std::uint32_t> members;  // including this node
};
// Corosync has replied to a call or sent a message, which shows that it is alive but says nothing
// about links or quorum.
struct sign_of_life {};
// Totem's timers in effect.
struct totem_report {
    std::chrono::milliseconds token{};  // time after which other nodes declare a silent node lost
};
using interconnect_input = std::variant<corosync::link_report, quorum_report, corosync_gone, tick,
                                        sign_of_life, totem_report>;

// Another node in the nodelist, member or not.
struct node_view {
    std::uint32_t node_id = 0;
    bool is_member = false;
    bool on_network = false;
    bool on_ring = false;
};

struct interconnect_state {
    corosync_state corosync = corosync_state::unknown;
    carrier runs_on = carrier::nothing;
    bool is_quorate = false;
    std::uint32_t local_node_id = 0;
    std::vector<std::uint32_t> members;  // ascending; including this node
    std::vector<node_view> others;       // other nodes in the nodelist
    bool is_shm_full = false;  // Corosync is silent because /dev/shm has no space for a connection
};

class interconnect {
  public:
    static constexpr std::chrono::seconds settle_time{10};
    // Corosync counts as silent if nothing was received from it for the token timeout, and for at
    // least silence_least. After the token timeout, the other nodes declare a stalled node lost. A
    // shorter silence may only mean that the host is busy, or that clients send more than the
    // cluster can handle: Corosync then leaves calls unread (exec/ipc_glue.c,
    // cs_ipcs_check_for_flow_control) but still works. This process must also have been running in
    // the meantime, because silence proves nothing about Corosync if the entire host was stalled.
    // So at least silence_ticks ticks, 250 ms apart, must have arrived.
    static constexpr std::chrono::milliseconds silence_least{2000};
    static constexpr unsigned silence_ticks = 7;

    explicit interconnect(std::vector<unsigned> ring_links) : ring_links_(std::move(ring_links)) {}

    // Returns the resulting events in the order in which to report them; state() is the state after
    // all of them.
    std::vector<interconnect_event> step(const interconnect_input& input, steady_time now);
    const interconnect_state& state() const noexcept { return state_; }
    std::chrono::milliseconds silence() const noexcept { return silence_; }
    // True once links and quorum are known and `started` has been reported.
    bool has_started() const noexcept { return has_started_; }

  private:
    // The last reported state of a path to a member.
    enum class reported_state { nothing, up, down };
    struct member_memory {
        steady_time since;  // when the node became a member
        reported_state network = reported_state::nothing;
        reported_state ring = reported_state::nothing;
        steady_time planned_until;  // until then, a ring that is down is not reported
    };

    void take(const corosync::link_report& report, steady_time now);
    void take(const quorum_report& report, steady_time now);
    void take(const corosync_gone&, steady_time now);
    void take(const tick&, steady_time now);
    void take(const sign_of_life&, steady_time now);
    void take(const totem_report& report, steady_time now);
    void answered(steady_time now);
    void start(steady_time now);
    void remember_members(steady_time now);
    void look_at_ways(steady_time now);
    void look_at(reported_state& memory, bool is_up, bool is_settled, std::uint32_t node_id,
                 std::vector<std::uint32_t>& lost, std::vector<std::uint32_t>& back) const;
    void add_event(interconnect_event_kind kind, std::vector<std::uint32_t> node_ids);
    carrier find_carrier() const;

    std::vector<unsigned> ring_links_;
    interconnect_state state_;
    std::map<std::uint32_t, member_memory> memory_;  // by node id; without this node
    std::vector<interconnect_event> events_;         // produced by the current step()
    std::chrono::milliseconds silence_ = silence_least;
    steady_time answered_at_{};
    unsigned ticks_ = 0;  // number of ticks since answered_at_
    bool has_links_ = false;
    bool has_quorum_ = false;
    bool has_started_ = false;
};

}  // namespace diskhb::watch
