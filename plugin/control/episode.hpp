// SPDX-License-Identifier: BSD-3-Clause
// An episode is one fault, or one action, with its begin and its end, as one node has seen it. The
// first line of the status tells those that are in force, and `diskhb history` those that belong
// together (doc/design/episodes.md). Nodes store and exchange them as JSON, so the names of members
// and of the enums' values never change. A value from a later version is read as `unknown`.
#pragma once

#include "control/record.hpp"

namespace diskhb::control {

// The comments say what `node`, `others` and `network` of the episode mean.
enum class episode_kind {
    unknown,
    // Faults.
    nic_failed,      // `network` of `node`
    network_split,   // `node` runs, and `network` does not reach `others`, which run too
    network_faulty,  // `network` between `node` and `others`
    volume_lost,     // by `node`
    daemon_silent,   // `node` is a member, but the others read nothing of it on the volume
    node_lost,       // `node` has dropped out of the membership, without a clean stop
    // Consequences.
    links_down,   // knet had no network link from `node` to `others`, which ran
    quorum_lost,  // by `node`, because of one of the faults
    node_left,    // `node` has left the membership by a clean stop, during one of the faults
    // What carries the cluster.
    on_ring,        // Corosync's packets between `node` and `others`
    duplicates,     // of Corosync's packets between `node` and `others`
    peers_on_ring,  // other traffic of `network` between `node` and `others`
    relay,          // `others` relay the clients of `node` on `network`
    // Other actions.
    ring_closed,       // between `node`, whom the reason is about, and `others`
    ring_stands_back,  // between `node` and `others`
    standby,           // of `node`
    fencing,           // of `node`, by `others`: from the request to the result
    // A further consequence.
    resources_stopped,  // by Pacemaker on `node`, during one of the faults
    // A further action.
    failures_cleaned,  // by diskhb-attributes on `node`
};
BOOST_DESCRIBE_ENUM(episode_kind, unknown, nic_failed, network_split, network_faulty, volume_lost,
                    daemon_silent, node_lost, links_down, quorum_lost, node_left, on_ring,
                    duplicates, peers_on_ring, relay, ring_closed, ring_stands_back, standby,
                    fencing, resources_stopped, failures_cleaned)

enum class episode_reason {
    unknown,
    // nic_failed
    no_carrier,
    no_answers,    // from its gateway or any other host, while other nodes get them
    filtered,      // ARP is answered, but no longer pings
    gateway_lost,  // only for this node
    address_lost,
    // network_faulty, and `loss` also nic_failed
    loss,
    size,
    delay,
    flapping,
    // node_lost, and `fell_silent` also daemon_silent: a pause
    fell_silent,     // on network and volume at once
    corosync_ended,  // or stood still, while the host ran
    kept_out,        // it ran, but neither network nor ring joined it to the others
    // ring_closed, and `unserved` also standby
    unserved,  // clients cannot reach it
    no_evidence,
    uncarried_subnet,
    time_limit,
    by_other,  // the other end has closed it, and has not told why
    // ring_closed and fencing: the node was not empty at stop_deadline_s
    deadline,
    // ring_stands_back
    partial,
    unsteady,
    // fencing: Pacemaker itself or an administrator has asked for it
    not_ours,
};
BOOST_DESCRIBE_ENUM(episode_reason, unknown, no_carrier, no_answers, filtered, gateway_lost,
                    address_lost, loss, size, delay, flapping, fell_silent, corosync_ended,
                    kept_out, unserved, no_evidence, uncarried_subnet, time_limit, by_other,
                    deadline, partial, unsteady, not_ours)

// How an episode has ended.
enum class episode_end {
    unknown,     // its observer stopped, or lost sight of the node; `ended_ms` is the last sight
    over,        // the fault is repaired, the action taken back, or the node fenced
    failed,      // a fencing
    superseded,  // by another episode, as when a node on the ring is fenced
};
BOOST_DESCRIBE_ENUM(episode_end, unknown, over, failed, superseded)

// A fault that returns within this time has not been over. After that, its outage never changes.
inline constexpr std::int64_t relapse_ms = 30'000;

// Times are Unix times by the clock of the node that tells them.
struct episode {
    std::string id{};  // unique on its node; a later copy replaces an earlier one
    episode_kind kind = episode_kind::unknown;
    episode_reason reason = episode_reason::unknown;
    std::uint32_t node = 0;
    std::vector<std::uint32_t> others{};  // ascending; all that have been affected
    std::string network{};                // the interface, on `node` if that is known; may be empty
    // network_faulty: its figure. volume_lost and a failed fencing: the error. standby, and
    // `deadline`: the resources that have not stopped. relay: why services cannot count on it.
    // `not_ours`: the program that has asked. node_lost: why the ring did not keep it.
    // resources_stopped and failures_cleaned: the names of the resources.
    std::string detail{};
    std::int64_t began_ms = 0;
    std::optional<std::int64_t> ended_ms{};  // missing while it is in force
    std::optional<episode_end> end{};
    // While it is in force: when a closed ring opens or a standby ends, if the network stays sound.
    std::optional<std::int64_t> ends_at_ms{};
    // standby: when the node is fenced unless it is empty; missing once it is.
    std::optional<std::int64_t> deadline_at_ms{};
    // links_down: `token` + `consensus`. standby, `deadline`, `time_limit`: the limit in force.
    std::int64_t limit_ms = 0;
    // One that returns within `relapse_ms` is continued, so that a flapping NIC is one episode.
    std::uint32_t times = 1;
    std::int64_t last_began_ms = 0;
    std::int64_t longest_ms = 0;  // of the times that have ended

    bool is_in_force() const noexcept { return !ended_ms; }
    bool operator==(const episode&) const = default;
};
BOOST_DESCRIBE_STRUCT(episode, (),
                      (id, kind, reason, node, others, network, detail, began_ms, ended_ms, end,
                       ends_at_ms, deadline_at_ms, limit_ms, times, last_began_ms, longest_ms))

// diskhbd's reply to {"verb": "episodes"}. With "after": GENERATION, the reply waits for a change.
struct episodes_reply {
    bool ok = true;
    std::string generation{};
    std::int64_t now_ms = 0;
    std::vector<episode> episodes{};  // those in force, and the latest others
};
BOOST_DESCRIBE_STRUCT(episodes_reply, (), (ok, generation, now_ms, episodes))

// What one node remembers.
struct node_record {
    std::uint32_t node = 0;
    std::int64_t now_ms = 0;  // when it was told, by which the reader corrects another clock
    std::vector<episode> episodes{};
    std::vector<std::string> problems{};  // such as a damaged file or a full disk, with the remedy
};
BOOST_DESCRIBE_STRUCT(node_record, (), (node, now_ms, episodes, problems))

}  // namespace diskhb::control
