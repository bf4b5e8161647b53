// SPDX-License-Identifier: BSD-3-Clause
// The reply of diskhbd to {"verb":"status"} (diskhbd(8), "CONTROL SOCKET"). Plain values; see
// record.hpp for the JSON. The suffixes `_us` and `_ms` mean microseconds and milliseconds. A
// std::optional member may be missing if an earlier version sent the reply, or in the cases
// described in its comment.
#pragma once

#include "control/daemon_status.hpp"

namespace diskhb::control {

// How the nodes in corosync.conf differ from those that diskhbd uses. The lists contain node ids in
// ascending order.
struct node_list_status {
    bool is_current = true;
    std::string text;  // one-line summary of the differences; empty if is_current
    std::vector<std::uint32_t> added;
    std::vector<std::uint32_t> removed;
    std::vector<std::uint32_t> changed;
    std::string reload_error;  // why the last reload failed; empty if it succeeded
};
BOOST_DESCRIBE_STRUCT(node_list_status, (),
                      (is_current, text, added, removed, changed, reload_error))

struct receive_status {
    std::string volume;
    std::vector<std::uint32_t> nodes;
    std::string state;  // from ring_state_name()
    std::string error;
    int io_errno = 0;
    std::string volume_uuid;
    double read_latency_us_p50 = 0;
    double read_latency_us_p99 = 0;
    double io_pending_ms = 0;
    nullable<double> seen_ago_ms;  // time since the node table was last read; null: never
};
BOOST_DESCRIBE_STRUCT(receive_status, (),
                      (volume, nodes, state, error, io_errno, volume_uuid, read_latency_us_p50,
                       read_latency_us_p99, io_pending_ms, seen_ago_ms))

// How this node's writes are copied to the other site.
struct replication_status {
    std::string mode;  // from copy_mode_name(); "none": all other members are missing
    std::optional<std::uint64_t> peer_requests;  // requests from other nodes to copy now
    // The members from `state` to `requests` are missing in mode "storage".
    std::optional<std::string> state;
    std::optional<std::string> error;
    std::optional<double> behind_ms;
    std::optional<std::uint64_t> requests;  // requests made on this node to copy now
    // The members from `runs` to `last_run_ms` are present only in mode "command".
    std::optional<std::uint64_t> runs;
    std::optional<std::uint64_t> failures;
    std::optional<std::uint64_t> timeouts;
    std::optional<std::uint64_t> flushes;
    std::optional<double> last_run_ms;
    // The members below are present only in mode "builtin" (diskhb-copyd).
    std::optional<int> io_errno;
    std::optional<double> lag_us_p50;
    std::optional<double> lag_us_p99;
    std::optional<double> lag_us_most;
    std::optional<std::uint64_t> blocks_announced;
    std::optional<std::uint64_t> ring_bytes_written;
};
BOOST_DESCRIBE_STRUCT(replication_status, (),
                      (mode, peer_requests, state, error, behind_ms, requests, runs, failures,
                       timeouts, flushes, last_run_ms, io_errno, lag_us_p50, lag_us_p99,
                       lag_us_most, blocks_announced, ring_bytes_written))

struct ring_peer_status {
    std::uint32_t node = 0;
    std::string name;
    std::string address;
    std::string state;  // from peer_state_name()
    nullable<double> heard_ago_ms;
    std::string incarnation;  // 16 hexadecimal digits or empty
    std::uint64_t frames_read = 0;
    std::uint64_t frames_lost = 0;
    std::uint64_t unread_by_peer = 0;
    bool acknowledges_us = false;
    std::optional<bool> hears_us;
    double lag_us_p50 = 0;
    double lag_us_p99 = 0;
    std::optional<double> lag_us_recent_most;
    double lag_us_most = 0;
    std::uint64_t deadline_breaches = 0;
    std::uint64_t deadline_bursts = 0;
    std::optional<nullable<std::string>> program_version;  // null: not reported by the node
    std::vector<std::string> features;
};
BOOST_DESCRIBE_STRUCT(ring_peer_status, (),
                      (node, name, address, state, heard_ago_ms, incarnation, frames_read,
                       frames_lost, unread_by_peer, acknowledges_us, hears_us, lag_us_p50,
                       lag_us_p99, lag_us_recent_most, lag_us_most, deadline_breaches,
                       deadline_bursts, program_version, features))

struct ring_status {
    std::string interface;
    unsigned link = 0;
    std::string address;
    bool interface_up = false;
    std::optional<std::string> interface_error;  // first setup error; missing if there is none
    std::string qdisc;
    std::uint32_t mtu = 0;
    std::string volume;
    std::string state;  // from ring_state_name()
    std::string error;
    int io_errno = 0;
    std::string incarnation;
    std::uint64_t memory_bytes = 0;
    std::optional<bool> realtime;      // the ring's threads have real-time priority
    std::optional<bool> slow_polling;  // the ring carries only pings: poll_spare_ms applies
    double ttl_ms = 0;
    double write_latency_us_p50 = 0;
    double write_latency_us_p99 = 0;
    double read_latency_us_p50 = 0;
    double read_latency_us_p99 = 0;
    double io_pending_ms = 0;
    std::optional<nullable<std::string>> program_version;
    std::vector<std::string> features;
    std::vector<std::string> features_in_use;
    std::vector<waiting_feature> features_waiting;
    std::optional<double> read_deadline_ms;
    std::vector<receive_status> receive;
    replication_status copy;
    std::vector<ring_peer_status> peers;
    named_counts counters;          // counters of the ring; names from counter_name()
    named_counts packets;           // counters of the interface; names from tunnel_counter_name()
    std::optional<std::string> io;  // in use: "uring" or "posix"; missing until the node has joined
    // Of the key that seals the volume, 0 without a seal; missing until the volume has been found.
    std::optional<std::uint32_t> seal_key_id;
    // The members below are missing if neither a route nor `peers` uses the ring.
    std::optional<std::string> route_interface;
    std::optional<named_counts> routed;  // names from route_counter_name()
};
BOOST_DESCRIBE_STRUCT(ring_status, (),
                      (interface, link, address, interface_up, interface_error, qdisc, mtu, volume,
                       state, error, io_errno, incarnation, memory_bytes, realtime, slow_polling,
                       ttl_ms, write_latency_us_p50, write_latency_us_p99, read_latency_us_p50,
                       read_latency_us_p99, io_pending_ms, program_version, features,
                       features_in_use, features_waiting, read_deadline_ms, receive, copy, peers,
                       counters, packets, io, seal_key_id, route_interface, routed))

struct carried_node {
    std::uint32_t node = 0;
    std::string source;
    bool now = false;  // whether packets for `node` are being sent over the ring
};
BOOST_DESCRIBE_STRUCT(carried_node, (), (node, source, now))

struct route_status {
    std::string name;
    std::string ring;
    std::vector<std::string> prefixes;
    // The members from `way` to `carriers_ready` are missing if this node does not use the route.
    std::optional<std::string> way;                  // "gateway", "ring" or "none"
    std::optional<nullable<std::uint32_t>> carrier;  // null unless `way` is "ring"
    std::optional<std::string> gateway;
    std::optional<std::string> gateway_interface;
    std::optional<bool> gateway_answers;
    std::optional<std::string> source;
    std::optional<double> since_ms;
    std::optional<std::uint64_t> changes;
    std::optional<std::vector<std::uint32_t>> carriers_ready;
    // The members below are missing if this node is not a carrier of the route.
    std::optional<bool> can_carry;
    std::optional<std::vector<carried_node>> carried_for;
};
BOOST_DESCRIBE_STRUCT(route_status, (),
                      (name, ring, prefixes, way, carrier, gateway, gateway_interface,
                       gateway_answers, source, since_ms, changes, carriers_ready, can_carry,
                       carried_for))

// An address of another node, for `peers`.
struct peer_path_status {
    std::uint32_t node = 0;
    std::string name;
    std::string address;
    std::string source;            // this node's address in the same network
    std::optional<unsigned> link;  // missing for a network that Corosync does not use
    std::string way;               // where the kernel sends the packets: "network" or "ring"
    bool network_answers = false;
    std::uint64_t changes = 0;  // of `way`
    double since_ms = 0;        // since the last change; 0 if there was none
    // These four count only packets over the ring.
    std::uint64_t packets_sent = 0;
    std::uint64_t bytes_sent = 0;
    std::uint64_t packets_received = 0;
    std::uint64_t bytes_received = 0;
    std::string error;          // why the probes or the route do not work; usually empty
    std::optional<bool> found;  // by diskhbd itself: it is in no configuration file
    // Why the ring could not carry all traffic to the address; usually missing.
    std::optional<std::string> obstacle;
};
BOOST_DESCRIBE_STRUCT(peer_path_status, (),
                      (node, name, address, source, link, way, network_answers, changes, since_ms,
                       packets_sent, bytes_sent, packets_received, bytes_received, error, found,
                       obstacle))

struct peers_status {
    std::string ring;
    std::string interface;  // the ring's route interface
    unsigned port = 0;
    std::vector<peer_path_status> paths;
    std::vector<std::string> unresolved;  // names in the nodelist; their addresses may be missing
    // Subnets that the nodes may share, but that `paths` lacks, each with the cause.
    std::optional<std::vector<std::string>> uncovered{};
    std::optional<std::string> uncarried{};  // a lost subnet that the ring does not carry now
};
BOOST_DESCRIBE_STRUCT(peers_status, (),
                      (ring, interface, port, paths, unresolved, uncovered, uncarried))

// The paths to another node whose loss that node has outlived. Any other that is down may only mean
// that the node stops, has died, or starts.
struct loss_status {
    bool network = false;
    std::vector<unsigned> rings{};  // their links
};
BOOST_DESCRIBE_STRUCT(loss_status, (), (network, rings))

// Which path Corosync has to one other node.
struct node_path_status {
    std::uint32_t node = 0;
    std::string name;
    std::string way;  // "network", "ring", "none", or "unknown" while Corosync does not answer
    bool ring_stands_back = false;
    std::vector<unsigned> avoided_links;  // are faulty, and copies over the ring make up for that
    // Empty, or why the ring stands back: "partial", "unsteady", "time_limit", "closed"; or why
    // links are avoided: "loss", "size", "delay", "flapping", or "reported" by the other node.
    std::string cause;
    std::string detail;         // the cause in words, with its figure
    std::uint64_t changes = 0;  // of ring_stands_back and avoided_links
    // Corosync's packets to the node on all networks; 0 without avoid_faulty_network.
    std::uint64_t packets_acknowledged = 0;
    std::uint64_t packets_lost = 0;
    std::uint64_t packets_copied = 0;
    // Of the worst network to the node that this node finds faulty; otherwise empty and 0.
    std::string interface{};
    double loss_ratio = 0;
    // Missing if this node cannot tell, as without its volume.
    std::optional<loss_status> lost{};
};
BOOST_DESCRIBE_STRUCT(node_path_status, (),
                      (node, name, way, ring_stands_back, avoided_links, cause, detail, changes,
                       packets_acknowledged, packets_lost, packets_copied, interface, loss_ratio,
                       lost))

// What would happen in one fault.
struct forecast_row {
    std::string fault;
    bool moves_nothing = false;  // otherwise the cluster does what it does without diskhb
    std::string reason;
};
BOOST_DESCRIBE_STRUCT(forecast_row, (), (fault, moves_nothing, reason))

// What becomes of this node's services if it is cut off.
struct services_status {
    std::string rule;  // the key `services` as it acts; empty without key and services
    std::optional<bool> has_clients{};  // on Corosync's ports; missing if the host does not show it
    std::string reason;                 // for has_clients
    bool has_ha_guests = false;         // of Proxmox VE, on any node
    std::optional<bool> closes{};       // the ring, in a split that may harm a client
    // Why this node could not show in a split that it reaches its clients; usually empty.
    std::optional<std::string> no_evidence{};
    // Empty during a split, and while this node is alone.
    std::optional<std::vector<forecast_row>> forecast{};
};
BOOST_DESCRIBE_STRUCT(services_status, (),
                      (rule, has_clients, reason, has_ha_guests, closes, no_evidence, forecast))

struct paths_status {
    bool avoid_faulty_network = false;
    std::vector<node_path_status> nodes;
    std::vector<std::string> problems;    // why a rule cannot work; usually empty
    std::vector<std::string> failures{};  // those of the problems that degrade the cluster
    // Of this node's networks: "no_carrier", "gateway_lost", "gateway_answers" or "unknown".
    std::string port{};
    bool cut_off = false;    // from a better side, now or a short time ago
    std::string evidence{};  // whose port has failed; usually empty
    std::optional<services_status> services{};
};
BOOST_DESCRIBE_STRUCT(paths_status, (),
                      (avoid_faulty_network, nodes, problems, failures, port, cut_off, evidence,
                       services))

// One port that is relayed now.
struct relayed_port_status {
    std::uint32_t node = 0;  // has lost the port
    std::string name;
    std::uint32_t neighbour = 0;  // answers for its addresses
    std::string neighbour_name;
    std::string interface;  // on this node, which is one of the two
    std::vector<std::string> addresses;
    std::optional<bool> proven{};  // a witness answers through it
    std::string shortfall{};       // why services cannot count on it; only `node` tells that
};
BOOST_DESCRIBE_STRUCT(relayed_port_status, (),
                      (node, name, neighbour, neighbour_name, interface, addresses, proven,
                       shortfall))

struct relay_interface_status {
    std::string name;
    bool covered = false;
    std::string reason;  // why not
};
BOOST_DESCRIBE_STRUCT(relay_interface_status, (), (name, covered, reason))

struct relay_status {
    std::vector<relayed_port_status> ports;
    std::vector<std::string> problems;  // why the relay stays off; usually empty
    // Over the ring, in either role.
    std::uint64_t packets_sent = 0;
    std::uint64_t bytes_sent = 0;
    std::uint64_t packets_received = 0;
    std::uint64_t bytes_received = 0;
    std::uint64_t packets_dropped = 0;                 // the ring had no room
    std::vector<relay_interface_status> interfaces{};  // those of this node with an address
};
BOOST_DESCRIBE_STRUCT(relay_status, (),
                      (ports, problems, packets_sent, bytes_sent, packets_received, bytes_received,
                       packets_dropped, interfaces))

struct ping_reply {
    bool ok = true;
    std::optional<double> rtt_us;
};
BOOST_DESCRIBE_STRUCT(ping_reply, (), (ok, rtt_us))

struct ring_daemon_status : daemon_status {
    static constexpr const char* daemon = "diskhbd";
    std::optional<node_list_status> node_list;
    std::vector<ring_status> rings;
    std::vector<route_status> routes;
    std::optional<peers_status> peers;  // missing unless a ring has peers = true
    std::optional<paths_status> paths;  // missing in version 0.1.0
    std::optional<relay_status> relay;  // missing unless relay = true
};
BOOST_DESCRIBE_STRUCT(ring_daemon_status, (daemon_status),
                      (node_list, rings, routes, peers, paths, relay))

}  // namespace diskhb::control
