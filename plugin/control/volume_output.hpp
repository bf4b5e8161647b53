// SPDX-License-Identifier: BSD-3-Clause
// The JSON output of the commands that access a volume: format, info, dump, capture, measure and
// quorum dump. command_output.hpp describes the rules for all outputs, and doc/design/format.md
// describes the fields of a volume. Random 64-bit numbers, such as incarnations, are strings of 16
// hexadecimal digits.
#pragma once

#include "plugin/control/command_output.hpp"

namespace diskhb::control {

struct volume_output : command_output {
    std::string volume;  // path
};
BOOST_DESCRIBE_STRUCT(volume_output, (command_output), (volume))

struct superblock_output {
    std::string cluster;  // name
    std::string uuid;
    std::string formatted_at;  // RFC 3339, UTC
    unsigned format_version = 0;
    std::uint32_t block_bytes = 0;
    std::uint32_t slots = 0;
    std::uint64_t ring_bytes = 0;
    std::uint64_t volume_bytes = 0;
    nullable<std::string> formatted_by;  // version of diskhb
    std::string compatible_features;
    std::string read_only_features;
    std::string incompatible_features;
    std::uint32_t seal_kind = 0;
    std::uint32_t seal_key_id = 0;
    std::uint32_t unknown_records = 0;
};
BOOST_DESCRIBE_STRUCT(superblock_output, (),
                      (cluster, uuid, formatted_at, format_version, block_bytes, slots, ring_bytes,
                       volume_bytes, formatted_by, compatible_features, read_only_features,
                       incompatible_features, seal_kind, seal_key_id, unknown_records))

struct format_output : volume_output, superblock_output {};
BOOST_DESCRIBE_STRUCT(format_output, (volume_output, superblock_output), ())

struct info_output : volume_output, superblock_output {
    std::string superblock;       // "ok", or the name of the error
    std::string superblock_copy;  // "ok", the name of the error, or "differs"
    std::uint64_t device_bytes = 0;
    std::uint32_t logical_sector_bytes = 0;  // 0: unknown
    std::uint32_t physical_sector_bytes = 0;
    std::vector<std::uint32_t> nodes;  // nodes that have written to the volume
    bool usable = false;               // diskhbd can use the volume
};
BOOST_DESCRIBE_STRUCT(info_output, (volume_output, superblock_output),
                      (superblock, superblock_copy, device_bytes, logical_sector_bytes,
                       physical_sector_bytes, nodes, usable))

// What a node reports about itself in its blocks.
struct statement_output {
    nullable<std::string> program_version;  // null: the node does not report one
    std::string features;
    std::uint32_t write_interval_us = 0;
    std::uint32_t poll_interval_us = 0;
    std::string digest;
};
BOOST_DESCRIBE_STRUCT(statement_output, (),
                      (program_version, features, write_interval_us, poll_interval_us, digest))

// Structs for `diskhb dump`.
struct dumped_acknowledgement {
    std::uint32_t node = 0;
    std::string incarnation;
    std::uint64_t read_sequence = 0;
    std::uint64_t message_sequence = 0;
    std::uint64_t beat = 0;
};
BOOST_DESCRIBE_STRUCT(dumped_acknowledgement, (),
                      (node, incarnation, read_sequence, message_sequence, beat))

struct dumped_frame {
    std::uint64_t length_bytes = 0;
    std::string destination;  // a node id, or "all"
    std::string kind;
    wide_number submitted_ns;
};
BOOST_DESCRIBE_STRUCT(dumped_frame, (), (length_bytes, destination, kind, submitted_ns))

struct dumped_batch {
    std::uint64_t position = 0;
    std::uint64_t first_sequence = 0;
    std::uint32_t frames = 0;
    std::uint32_t length_bytes = 0;
    std::uint64_t advance_bytes = 0;
    std::uint32_t unknown_records = 0;
};
BOOST_DESCRIBE_STRUCT(dumped_batch, (),
                      (position, first_sequence, frames, length_bytes, advance_bytes,
                       unknown_records))

struct dumped_block : statement_output {
    std::uint32_t node_id = 0;
    std::string state;  // "running", "stopped"
    std::string incarnation;
    std::uint32_t unknown_records = 0;
    std::uint64_t beat = 0;
    wide_number clock_ns;
    std::uint64_t tail = 0;
    std::uint64_t tail_sequence = 0;
    std::uint64_t head = 0;
    std::uint64_t head_sequence = 0;
    std::vector<dumped_acknowledgement> acknowledgements;
    std::vector<dumped_frame> inline_frames;
    std::vector<dumped_batch> batches;
    named_counts invalid;  // number of log blocks where no valid batch starts, by error
};
BOOST_DESCRIBE_STRUCT(dumped_block, (statement_output),
                      (node_id, state, incarnation, unknown_records, beat, clock_ns, tail,
                       tail_sequence, head, head_sequence, acknowledgements, inline_frames, batches,
                       invalid))

template <class Block>
struct dumped_slot {
    std::uint32_t node = 0;
    std::string block;  // "ok", or an error name; `content` is present only if "ok"
    merged<Block> content;
    BOOST_DESCRIBE_CLASS(dumped_slot, (), (node, block, content), (), ())
};

struct dump_output : volume_output, superblock_output {
    std::vector<dumped_slot<dumped_block>> nodes;
};
BOOST_DESCRIBE_STRUCT(dump_output, (volume_output, superblock_output), (nodes))

// Structs for `diskhb quorum dump`.
struct dumped_grant {
    std::string state;  // "claimed", "accepted", "granted", "revoked"
    std::uint64_t epoch = 0;
    std::string ring;
    std::vector<std::uint32_t> members;
    std::uint64_t renewals = 0;
    wide_number granted_at_ns;
    std::string successor;  // membership that should get the next grant; empty if there is none
};
BOOST_DESCRIBE_STRUCT(dumped_grant, (),
                      (state, epoch, ring, members, renewals, granted_at_ns, successor))

struct dumped_echo {
    std::uint32_t node = 0;
    std::string incarnation;
    std::uint64_t sequence = 0;
};
BOOST_DESCRIBE_STRUCT(dumped_echo, (), (node, incarnation, sequence))

struct dumped_volume_set {
    std::string phase;
    std::uint32_t mode = 0;
    std::uint64_t generation = 0;
    std::string digest;
    std::string other;
    std::vector<std::string> uuids;
};
BOOST_DESCRIBE_STRUCT(dumped_volume_set, (), (phase, mode, generation, digest, other, uuids))

struct dumped_quorum_block : statement_output {
    std::uint32_t node_id = 0;
    std::string state;  // "starting", "running", "stopped"
    std::string incarnation;
    nullable<dumped_volume_set> volume_set;
    std::uint32_t unknown_records = 0;
    std::uint64_t sequence = 0;
    bool ready = false;
    std::uint32_t score = 0;
    std::string heuristics;
    std::string ring;
    std::vector<std::uint32_t> members;
    std::string vote;
    std::uint64_t vote_epoch = 0;
    nullable<dumped_grant> grant;
    std::uint64_t joined = 0;
    std::string joined_incarnation;
    std::uint64_t accepted = 0;
    std::uint32_t linger_ms = 0;
    wide_number clock_ns;
    std::string device_domain;
    std::string device_value;
    std::vector<dumped_echo> heard;
};
BOOST_DESCRIBE_STRUCT(dumped_quorum_block, (statement_output),
                      (node_id, state, incarnation, volume_set, unknown_records, sequence, ready,
                       score, heuristics, ring, members, vote, vote_epoch, grant, joined,
                       joined_incarnation, accepted, linger_ms, clock_ns, device_domain,
                       device_value, heard))

struct dumped_quorum_table : superblock_output {
    std::vector<dumped_slot<dumped_quorum_block>> nodes;
};
BOOST_DESCRIBE_STRUCT(dumped_quorum_table, (superblock_output), (nodes))

struct dumped_quorum_volume {
    std::string volume;                // path
    std::optional<std::string> error;  // why the volume cannot be read; set if `table` is missing
    merged<dumped_quorum_table> table;
};
BOOST_DESCRIBE_STRUCT(dumped_quorum_volume, (), (volume, error, table))

struct quorum_dump_output : command_output {
    std::vector<dumped_quorum_volume> volumes;
};
BOOST_DESCRIBE_STRUCT(quorum_dump_output, (command_output), (volumes))

// Structs for `diskhb capture`.
struct captured_gap {
    std::uint64_t sequence = 0;  // sequence number of the first missing frame
    std::uint64_t frames = 0;
};
BOOST_DESCRIBE_STRUCT(captured_gap, (), (sequence, frames))

struct captured_interface {
    std::string interface;
    std::uint32_t node = 0;
    std::string incarnation;
    std::string clock;  // "host", "observed", "unknown"
    std::uint64_t packets = 0;
    std::uint64_t message_pieces = 0;
    std::uint64_t echoes = 0;
    std::uint64_t other_kinds = 0;
    std::uint64_t not_ip = 0;
    std::uint64_t unannounced = 0;
    std::uint64_t missing = 0;
    nullable<wide_number> first_ns;  // time of day of the first packet; null: no packet
    nullable<wide_number> last_ns;
    std::vector<captured_gap> gaps;
};
BOOST_DESCRIBE_STRUCT(captured_interface, (),
                      (interface, node, incarnation, clock, packets, message_pieces, echoes,
                       other_kinds, not_ip, unannounced, missing, first_ns, last_ns, gaps))

struct capture_problem {
    std::uint32_t node = 0;
    std::string table_block;  // name of the error that makes the block unusable
};
BOOST_DESCRIBE_STRUCT(capture_problem, (), (node, table_block))

struct capture_output : volume_output {
    std::string cluster;
    std::string file;
    std::uint64_t packets = 0;
    std::uint64_t missing = 0;
    std::vector<captured_interface> interfaces;
    std::vector<capture_problem> problems;
};
BOOST_DESCRIBE_STRUCT(capture_output, (volume_output),
                      (cluster, file, packets, missing, interfaces, problems))

// Structs for `diskhb measure`.
struct measured_times {
    std::uint64_t count = 0;
    double p50 = 0;
    double p99 = 0;
    double p999 = 0;
    double max = 0;
};
BOOST_DESCRIBE_STRUCT(measured_times, (), (count, p50, p99, p999, max))

struct measured_lag {
    std::uint64_t p99 = 0;
    std::uint64_t max = 0;
};
BOOST_DESCRIBE_STRUCT(measured_lag, (), (p99, max))

struct measured_copies {
    std::string ring;
    std::vector<std::uint32_t> nodes;
    std::vector<std::uint32_t> unheard;  // nodes that have not acknowledged any write yet
    measured_lag lag_us;
};
BOOST_DESCRIBE_STRUCT(measured_copies, (), (ring, nodes, unheard, lag_us))

struct one_way_times {
    std::uint64_t p999 = 0;
    std::uint64_t max = 0;
};
BOOST_DESCRIBE_STRUCT(one_way_times, (), (p999, max))

// The members are keys in corosync.conf.
struct link_timers {
    std::uint32_t knet_ping_interval = 0;
    std::uint32_t knet_ping_timeout = 0;
    std::uint32_t knet_pong_count = 0;
};
BOOST_DESCRIBE_STRUCT(link_timers, (), (knet_ping_interval, knet_ping_timeout, knet_pong_count))

struct suggested_timers {
    std::uint32_t token = 0;
    std::uint32_t token_retransmits_before_loss_const = 0;
    std::uint32_t join = 0;
    link_timers network;
    link_timers ring;
    std::uint32_t survived_stall_ms = 0;  // longest I/O stall survivable when on the ring
    std::uint32_t node_death_ms = 0;      // time until Corosync declares a dead node lost
};
BOOST_DESCRIBE_STRUCT(suggested_timers, (),
                      (token, token_retransmits_before_loss_const, join, network, ring,
                       survived_stall_ms, node_death_ms))

struct timer_diagnostic_output {
    std::string severity;  // "unsafe", "advice"
    std::string key;
    std::string value;
    std::string problem;
    std::string fix;
};
BOOST_DESCRIBE_STRUCT(timer_diagnostic_output, (), (severity, key, value, problem, fix))

// Reads and writes a second, of all nodes together.
struct measured_iops {
    std::uint32_t spare = 0;    // needed at all times
    std::uint32_t on_ring = 0;  // used while the ring carries a busy cluster
    std::uint32_t given = 0;    // by the volume, with one request at a time
    std::string supply;         // "too_few", "slow_on_ring" or "enough"
};
BOOST_DESCRIBE_STRUCT(measured_iops, (), (spare, on_ring, given, supply))

struct measure_output : volume_output {
    std::string cluster_name;
    unsigned nodes = 0;
    measured_times read_us;
    nullable<measured_times> write_us;  // null: not measured
    bool write_assumed = false;
    nullable<measured_copies> copies;  // null: the ring has no receive volumes
    one_way_times one_way_us;
    suggested_timers timers;
    nullable<std::string> corosync_conf;  // path of the checked file; null: no file was checked
    std::vector<timer_diagnostic_output> warnings;
    measured_iops iops;
};
BOOST_DESCRIBE_STRUCT(measure_output, (volume_output),
                      (cluster_name, nodes, read_us, write_us, write_assumed, copies, one_way_us,
                       timers, corosync_conf, warnings, iops))

}  // namespace diskhb::control
