// SPDX-License-Identifier: BSD-3-Clause
// The JSON output of the commands that report on the whole cluster: watch, drill and status
// --cluster. command_output.hpp describes the rules for all outputs.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/control/command_output.hpp"
#include "plugin/control/pacemaker_status.hpp"

namespace diskhb::control {

struct node_paths_output {
    std::uint32_t node = 0;
    std::string name;
    bool member = false;
    bool on_network = false;
    bool on_ring = false;
};
BOOST_DESCRIBE_STRUCT(node_paths_output, (), (node, name, member, on_network, on_ring))

// The connections between the nodes, as seen by one node.
struct interconnect_output {
    std::uint32_t node = 0;
    std::string corosync;  // "running", "silent", "gone", "unknown"
    bool quorate = false;
    std::string runs_on;  // "network", "both", "ring", "nothing"
    std::vector<std::uint32_t> members;
    std::vector<node_paths_output> peers;
};
BOOST_DESCRIBE_STRUCT(interconnect_output, (), (node, corosync, quorate, runs_on, members, peers))

// One line of `diskhb watch --json`.
struct watch_output : command_output {
    std::string event;  // diskhb(8) lists the events
    std::string time;   // RFC 3339, UTC
    std::string text;
    // The members below are missing if `event` is "drill".
    std::optional<std::int64_t> time_ms;              // Unix time
    std::optional<std::vector<std::uint32_t>> nodes;  // ids of the nodes that the event concerns
    merged<interconnect_output> state;                // state after the event
    // Only for the closing of the ring and a fencing; see episode.hpp.
    std::optional<std::string> reason;
    std::optional<std::string> result;  // at their end
};
BOOST_DESCRIBE_STRUCT(watch_output, (command_output),
                      (event, time, text, time_ms, nodes, state, reason, result))

// Structs for `diskhb status --cluster`.
struct cluster_ring {
    std::string interface;
    unsigned link = 0;
    bool works = false;
    std::uint32_t round_trip_us = 0;
    std::string problem;
};
BOOST_DESCRIBE_STRUCT(cluster_ring, (), (interface, link, works, round_trip_us, problem))

struct cluster_view : interconnect_output {
    bool knows_links = false;          // on_network and on_ring in `peers` are valid
    std::vector<std::uint32_t> heard;  // nodes whose writes this node reads from a volume
    bool knows_heard = false;
    bool serves = false;  // diskhb-watch is running on this node
    std::vector<cluster_ring> rings;
};
BOOST_DESCRIBE_STRUCT(cluster_view, (interconnect_output),
                      (knows_links, heard, knows_heard, serves, rings))

struct cluster_node {
    std::uint32_t node = 0;
    std::string name;
    bool answers = false;
    merged<cluster_view> view;  // present only if `answers` is true
};
BOOST_DESCRIBE_STRUCT(cluster_node, (), (node, name, answers, view))

struct cluster_output {
    std::optional<std::string> cluster_name;  // missing if there is an error
    std::optional<std::uint32_t> node;
    std::vector<cluster_node> nodes;
    std::string error;  // why the nodes could not be queried
    pacemaker_status pacemaker;
};
BOOST_DESCRIBE_STRUCT(cluster_output, (), (cluster_name, node, nodes, error, pacemaker))

// The data that `diskhb status` adds to diskhbd's reply.
struct cluster_addition {
    std::optional<cluster_output> cluster;  // with --cluster
    std::string state{};                    // as in cluster_check_output
    std::string reason{};
};
BOOST_DESCRIBE_STRUCT(cluster_addition, (), (cluster, state, reason))

struct status_output : ring_daemon_status, cluster_addition {};
BOOST_DESCRIBE_STRUCT(status_output, (ring_daemon_status, cluster_addition), ())

// Structs for `diskhb drill`.
struct drill_check_output {
    std::string check;
    bool ok = false;
    std::string answer;  // "yes", "no", "unknown"
    std::string text;
};
BOOST_DESCRIBE_STRUCT(drill_check_output, (), (check, ok, answer, text))

struct drill_latency {
    std::uint64_t messages = 0;
    std::uint64_t us_p50 = 0;
    std::uint64_t us_p99 = 0;
    std::uint64_t us_max = 0;
};
BOOST_DESCRIBE_STRUCT(drill_latency, (), (messages, us_p50, us_p99, us_max))

// Counts of one node's test messages, as received by another node.
struct drill_sender {
    std::uint32_t node = 0;
    std::uint64_t received = 0;
    std::uint64_t lost = 0;
    std::uint64_t duplicated = 0;
    std::uint64_t reordered = 0;
    std::uint64_t corrupt = 0;
    bool complete = false;  // the sender's final test message has arrived
    std::uint64_t longest_gap_us = 0;
};
BOOST_DESCRIBE_STRUCT(drill_sender, (),
                      (node, received, lost, duplicated, reordered, corrupt, complete,
                       longest_gap_us))

struct drill_node {
    std::uint32_t node = 0;
    std::string name;
    nullable<std::uint32_t> detected_ms;  // time until the node detected the network outage
    nullable<std::uint32_t> back_ms;      // time until the node detected the restored network
    std::uint64_t longest_gap_us = 0;
    named<drill_latency> latency;  // "before", "switching", "on_ring", "after"
    std::uint32_t quorum_losses = 0;
    std::uint32_t membership_changes = 0;
    std::uint32_t ring_losses = 0;
    std::string problem;
    std::vector<drill_sender> senders;
};
BOOST_DESCRIBE_STRUCT(drill_node, (),
                      (node, name, detected_ms, back_ms, longest_gap_us, latency, quorum_losses,
                       membership_changes, ring_losses, problem, senders))

// A TCP connection between the network addresses of two nodes, which tests `peers`.
struct drill_connection {
    std::uint32_t from = 0;
    std::uint32_t to = 0;
    std::string address;    // of node `to`
    bool measured = false;  // false: it could not be opened before the cut
    bool lost = false;
    std::uint32_t longest_pause_ms = 0;
};
BOOST_DESCRIBE_STRUCT(drill_connection, (), (from, to, address, measured, lost, longest_pause_ms))

struct drill_result_output {
    bool passed = false;
    std::vector<std::string> failures;
    nullable<std::uint32_t> detected_ms;  // time until the last node detected the network outage
    std::uint64_t longest_gap_us = 0;
    std::uint64_t expected = 0;  // expected number of deliveries: `delivered` + `lost`
    std::uint64_t delivered = 0;
    std::uint64_t lost = 0;
    std::vector<drill_node> nodes;
    bool for_all = false;                         // the drill cut the network on every node
    named<interconnect_output> states;            // the state at the end of each stage
    std::vector<drill_connection> connections;    // empty without `peers`
    std::optional<std::uint64_t> packets_copied;  // by this node; missing if it makes no copies
};
BOOST_DESCRIBE_STRUCT(drill_result_output, (),
                      (passed, failures, detected_ms, longest_gap_us, expected, delivered, lost,
                       nodes, for_all, states, connections, packets_copied))

struct drill_output : command_output {
    bool refused = false;  // the drill was not run, because it would be unsafe
    std::vector<drill_check_output> checks;
    merged<drill_result_output> result;  // omitted if --check was given or `refused` is set
    std::optional<std::string> skipped;  // why a scheduled drill was not needed
};
BOOST_DESCRIBE_STRUCT(drill_output, (command_output), (refused, checks, result, skipped))

}  // namespace diskhb::control
