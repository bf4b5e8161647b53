// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb COMMAND --json`, for commands that have no header of their own in this
// directory. control/record.hpp converts the structs to JSON. The suffixes `_us` and `_ms` are
// units.
//
// Later versions may add members, but never remove or rename any. plugin/control/schema.cpp lists
// all outputs and writes their JSON Schemas.
#pragma once

#include "control/copy_status.hpp"

namespace diskhb::control {

struct command_output {
    unsigned schema_version = control::schema_version;
};
BOOST_DESCRIBE_STRUCT(command_output, (), (schema_version))

// Structs for `diskhb setup --check`.
struct diagnostic_output {
    std::string severity;  // "error", "unknown", "advice", "note"
    std::string text;
    std::string subject;  // "configuration", "ring", "network", "quorum", "storage", "firewall"
    std::optional<std::string> state{};  // the best that a cluster with this finding can have
};
BOOST_DESCRIBE_STRUCT(diagnostic_output, (), (severity, text, subject, state))

struct check_output : command_output {
    bool safe = false;
    std::uint64_t unknown = 0;  // number of checks that could not be carried out
    std::vector<diagnostic_output> findings;
};
BOOST_DESCRIBE_STRUCT(check_output, (command_output), (safe, unknown, findings))

// Structs for `diskhb verdict`.
struct verdict_ring {
    std::string interface;
    unsigned link = 0;
    bool works = false;
    std::string problem;  // why the ring is not working
};
BOOST_DESCRIBE_STRUCT(verdict_ring, (), (interface, link, works, problem))

struct verdict_peer {
    std::uint32_t node = 0;
    std::string name;
    bool on_network = false;
    bool on_ring = false;
    bool heard = false;  // this node is receiving the peer's writes
    bool late = false;   // the peer is missing the deadline for reading this node's writes
    // As in node_path_status.
    bool ring_stands_back = false;
    std::vector<unsigned> avoided_links;
    std::string cause;
};
BOOST_DESCRIBE_STRUCT(verdict_peer, (),
                      (node, name, on_network, on_ring, heard, late, ring_stands_back,
                       avoided_links, cause))

struct verdict_output : command_output {
    // "ok", "network-lost", "storage-lost", "isolated", "maintenance", "unknown"
    std::string verdict;
    bool network = false;
    bool storage = false;
    bool on_ring = false;  // at least one node is reachable only over the ring
    bool spare = false;    // every node on the network is also reachable over the ring
    unsigned peers_heard = 0;
    unsigned peers_late = 0;
    std::uint64_t latency_us = 0;  // time for one write and one read, rounded up
    std::string health;            // "green", "yellow", "red"
    bool degraded = false;
    std::string reason;
    std::vector<verdict_ring> rings;
    std::vector<verdict_peer> peers;
    // Services that fail with the network; absent if that is not known.
    std::optional<std::vector<std::string>> needs_network;
};
BOOST_DESCRIBE_STRUCT(verdict_output, (command_output),
                      (verdict, network, storage, on_ring, spare, peers_heard, peers_late,
                       latency_us, health, degraded, reason, rings, peers, needs_network))

// Structs for `diskhb ping`.
struct ping_output : command_output {
    std::uint32_t node = 0;
    std::string name;
    std::string ring;  // interface of the ring
    std::string volume;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    double lost_percent = 0;
    double rtt_us_min = 0;
    double rtt_us_avg = 0;
    double rtt_us_p50 = 0;
    double rtt_us_max = 0;
    double rtt_us_mdev = 0;
    std::vector<double> rtt_us;
};
BOOST_DESCRIBE_STRUCT(ping_output, (command_output),
                      (node, name, ring, volume, sent, received, lost_percent, rtt_us_min,
                       rtt_us_avg, rtt_us_p50, rtt_us_max, rtt_us_mdev, rtt_us))

// Structs for `diskhb copy now`.
struct copy_output : command_output, copy_reply {};
BOOST_DESCRIBE_STRUCT(copy_output, (command_output, copy_reply), ())

}  // namespace diskhb::control
