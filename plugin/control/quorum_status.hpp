// SPDX-License-Identifier: BSD-3-Clause
// The reply of diskhb-quorumd to {"verb":"status"} (diskhb-quorumd(8), "CONTROL SOCKET").
// control/record.hpp converts the structs to JSON. The suffixes `_us` and `_ms` are units. A
// membership (`ring`) is written as Corosync prints it: node id and sequence number, both
// hexadecimal; empty if there is no membership.
#pragma once

#include "plugin/control/command_output.hpp"

namespace diskhb::control {

inline constexpr const char* quorum_socket_default = "/run/diskhb/diskhb-quorumd.sock";

// A request to diskhb-quorumd to change its volumes.
struct volumes_request {
    std::string verb = "volumes";
    std::string step;                                     // "begin", "finish", "take-back"
    std::optional<std::vector<std::string>> new_volumes;  // for "begin"
};
BOOST_DESCRIBE_STRUCT(volumes_request, (), (verb, step, new_volumes))

struct override_request {
    std::string verb = "override";
    std::vector<std::uint32_t> powered_off;
};
BOOST_DESCRIBE_STRUCT(override_request, (), (verb, powered_off))

struct quorum_succession {
    std::vector<std::uint32_t> ran_last;   // the next grant needs one of them; empty: no record
    std::vector<std::uint32_t> waits_for;  // what this membership lacks for a grant
    bool overridden = false;
};
BOOST_DESCRIBE_STRUCT(quorum_succession, (), (ran_last, waits_for, overridden))

struct quorum_vote {
    std::string state;  // what the disk says: "yes", "no", "undecided"
    std::uint64_t since_ms = 0;
    std::uint64_t valid_for_ms = 0;  // 0 unless `state` is "yes"
    std::string ring;
    std::uint64_t epoch = 0;  // epoch of the grant; 0 unless `state` is "yes"
    // Why Corosync gets the vote: "grant", "count", "word" (an override), or "none" if it does not.
    std::optional<std::string> basis{};
};
BOOST_DESCRIBE_STRUCT(quorum_vote, (), (state, since_ms, valid_for_ms, ring, epoch, basis))

struct quorum_grant {
    std::uint32_t holder = 0;  // node id
    std::string ring;
    std::vector<std::uint32_t> members;
    std::uint64_t epoch = 0;
    nullable<std::uint64_t> held_for_ms;  // time in force by the holder's clock; null: not yet
    std::uint64_t age_ms = 0;             // time since the holder was last seen; 0 on the holder
    std::uint64_t renewals = 0;
    bool kept = false;  // the grant would survive a crash and restart of this daemon
};
BOOST_DESCRIBE_STRUCT(quorum_grant, (),
                      (holder, ring, members, epoch, held_for_ms, age_ms, renewals, kept))

struct quorum_corosync {
    bool connected = false;
    bool registered = false;
    bool quorate = false;
    std::string ring;
    std::vector<std::uint32_t> members;
    std::uint64_t in_call_ms = 0;  // age of the pending call to Corosync; 0 if there is none
    std::uint64_t polls = 0;
    std::uint64_t polls_refused = 0;
    std::optional<std::uint32_t> expected_votes{};  // 0 until Corosync has reported them
};
BOOST_DESCRIBE_STRUCT(quorum_corosync, (),
                      (connected, registered, quorate, ring, members, in_call_ms, polls,
                       polls_refused, expected_votes))

struct quorum_volume {
    std::string path;
    std::string set;                            // "in force", "new", "both"
    std::string state;                          // "opening", "ok", "lost", "refused"
    std::string error;                          // why the volume is lost or refused
    int io_errno = 0;                           // errno if `error` is a device error; otherwise 0
    nullable<std::uint64_t> last_write_ago_ms;  // time since the last write; null: none yet
    nullable<std::uint64_t> last_read_ago_ms;
    std::uint64_t io_pending_ms = 0;
    std::uint64_t write_latency_us_p50 = 0;
    std::uint64_t write_latency_us_max = 0;
    std::uint64_t read_latency_us_p50 = 0;
    std::uint64_t read_latency_us_max = 0;
    std::uint64_t writes = 0;
    std::uint64_t reads = 0;
    std::uint64_t times_lost = 0;
    // Intact blocks that belong to another volume, slot or format version, have no valid seal, or
    // have a field out of range.
    std::uint64_t blocks_rejected = 0;
};
BOOST_DESCRIBE_STRUCT(quorum_volume, (),
                      (path, set, state, error, io_errno, last_write_ago_ms, last_read_ago_ms,
                       io_pending_ms, write_latency_us_p50, write_latency_us_max,
                       read_latency_us_p50, read_latency_us_max, writes, reads, times_lost,
                       blocks_rejected))

// The quorum volumes that a node reports in its block, compared with those of this node.
struct stated_volumes {
    std::string relation;  // "unstated", "same", "outdated", "changed", "other"
    std::string phase;     // "not stated", "stable", "joint", "leaving"
    std::uint64_t generation = 0;
    std::string digest;
};
BOOST_DESCRIBE_STRUCT(stated_volumes, (), (relation, phase, generation, digest))

struct quorum_node {
    std::uint32_t node = 0;
    std::string name;
    std::string state;  // "unknown" (no block yet), "starting", "running", "stopped", "silent"
    std::string ring;
    std::vector<std::uint32_t> members;
    std::string vote;
    std::uint32_t score = 0;
    std::string heuristics;  // "off", "passed", "failed"
    bool ready = false;
    std::string granting;                 // "none", "claimed", "accepted", "granted", "revoked"
    nullable<std::uint64_t> seen_ago_ms;  // null: never seen; 0 for this node
    bool hears_us = false;                // the node has read a block from our current incarnation
    std::optional<stated_volumes> volume_set;
    std::optional<nullable<std::string>> program_version;  // null: the node does not report one
    std::vector<std::string> features;
    std::optional<std::uint64_t> starting_for_ms{};  // until the node may ask for a grant
};
BOOST_DESCRIBE_STRUCT(quorum_node, (),
                      (node, name, state, ring, members, vote, score, heuristics, ready, granting,
                       seen_ago_ms, hears_us, volume_set, program_version, features,
                       starting_for_ms))

struct quorum_volume_set {
    std::string state;             // "agreed", "waiting" (no vote yet), "refused" (no vote)
    std::string reason;            // why `state` is not "agreed"
    std::string phase;             // see stated_volumes::phase
    std::uint64_t generation = 0;  // incremented with each volume change in a running cluster
    std::string digest;
    std::vector<std::string> uuids;
    std::vector<std::uint32_t> change_waits_for;  // nodes that the volume change is waiting for
    std::vector<std::string> warnings;
};
BOOST_DESCRIBE_STRUCT(quorum_volume_set, (),
                      (state, reason, phase, generation, digest, uuids, change_waits_for, warnings))

struct quorum_timings {
    std::int64_t interval_ms = 0;
    std::int64_t drop_ms = 0;
    std::int64_t take_ms = 0;
    std::int64_t settle_ms = 0;
    std::int64_t margin_ms = 0;
    std::int64_t answer_ms = 0;
    std::int64_t device_timeout_ms = 0;
    std::int64_t sync_timeout_ms = 0;
    std::int64_t recovery_max_ms = 0;
    std::optional<std::int64_t> detection_ms;
};
BOOST_DESCRIBE_STRUCT(quorum_timings, (),
                      (interval_ms, drop_ms, take_ms, settle_ms, margin_ms, answer_ms,
                       device_timeout_ms, sync_timeout_ms, recovery_max_ms, detection_ms))

struct quorum_faults {
    std::uint64_t blocks_disappeared = 0;  // this node's blocks that a volume no longer returns
    std::uint64_t clock_standstills = 0;   // number of times that this node's clock stopped
    // Number of times that this node's grant or vote ended because another membership got a
    // later grant.
    std::uint64_t grants_overruled = 0;
};
BOOST_DESCRIBE_STRUCT(quorum_faults, (), (blocks_disappeared, clock_standstills, grants_overruled))

struct quorum_daemon_status : daemon_status {
    static constexpr const char* daemon = "diskhb-quorumd";
    std::optional<nullable<std::string>> program_version;
    std::vector<std::string> features;
    std::vector<std::string> features_in_use;
    std::vector<waiting_feature> features_waiting;
    std::string mode;
    std::uint32_t device_votes = 0;
    std::uint32_t score = 0;
    std::string incarnation;  // 16 hexadecimal digits
    std::string state;        // "starting", "running", "stopped"
    bool ready = false;       // this node's writes are reaching a majority of the volumes in time
    quorum_vote vote;
    nullable<quorum_grant> grant;  // null: no node holds a grant
    quorum_corosync corosync;
    std::vector<quorum_volume> volumes;
    std::vector<quorum_node> nodes;
    std::optional<quorum_volume_set> volume_set;
    quorum_timings timings;
    std::optional<quorum_faults> faults;
    std::optional<quorum_succession> succession;
    // What the daemon could not set up: a line for each, with the consequence and the remedy.
    std::optional<std::vector<std::string>> missing_safeguards;
};
BOOST_DESCRIBE_STRUCT(quorum_daemon_status, (daemon_status),
                      (program_version, features, features_in_use, features_waiting, mode,
                       device_votes, score, incarnation, state, ready, vote, grant, corosync,
                       volumes, nodes, volume_set, timings, faults, succession, missing_safeguards))

// The output of `diskhb quorum override --json`.
struct override_outcome : command_output {
    bool applied = false;
    std::string risk;
    std::vector<std::string> waiting_for;  // the members on which the command has yet to run
    std::string next;                      // a further step that quorum needs; usually empty
};
BOOST_DESCRIBE_STRUCT(override_outcome, (command_output), (applied, risk, waiting_for, next))

// The output of `diskhb quorum volumes --json`.
struct volumes_outcome : command_output {
    struct node_phase {
        std::uint32_t node = 0;
        std::string state;
        std::optional<stated_volumes> volume_set;
    };
    bool ok = true;
    std::optional<quorum_volume_set> volume_set;
    std::vector<node_phase> nodes;
    std::string next;  // what the administrator has to do next
};
BOOST_DESCRIBE_STRUCT(volumes_outcome::node_phase, (), (node, state, volume_set))
BOOST_DESCRIBE_STRUCT(volumes_outcome, (command_output), (ok, volume_set, nodes, next))

// The output of `diskhb quorum check --json`.
struct quorum_check_output : check_output {
    std::string config;  // path of diskhb.toml
    std::string corosync_conf;
    std::string cluster_name;
    std::uint32_t node = 0;
    std::uint64_t nodes = 0;  // number of nodes
    std::string mode;
    std::uint32_t device_votes = 0;
    quorum_timings timings;
};
BOOST_DESCRIBE_STRUCT(quorum_check_output, (check_output),
                      (config, corosync_conf, cluster_name, node, nodes, mode, device_votes,
                       timings))

}  // namespace diskhb::control
