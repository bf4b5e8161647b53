// SPDX-License-Identifier: BSD-3-Clause
// The measurements of diskhb_bench. All except run_relay return their results as JSON. Each round
// measures the ring, and directly afterwards the baseline to compare it with. Rounds in which a
// processor stalled are marked and repeated (run_rounds).
#pragma once

#include <nlohmann/json.hpp>

#include "ring_pair.hpp"

namespace diskhb::bench {

struct round_options {
    unsigned rounds = 10;
    unsigned stretch_ms = 1000;  // length of each measurement in a round
};

struct latency_options {
    std::size_t payload_bytes = 256;
    unsigned interval_us = 1000;   // shorter than hot_time_us, so the receiver keeps polling fast
    bool has_thread_pair = false;  // also measure a thread that polls the block of another one
};

// One-way latency of a datagram from node 1 to node 2. Baseline: one write to the device and one
// read from it; for more than 4 KiB, also a read of 4 KiB.
nlohmann::json measure_latency(const ring_options& ring, const round_options& rounds,
                               const latency_options& settings);

// Goodput of datagrams sent as fast as they are accepted. Baseline: one thread that writes and one
// that reads at the same time, in blocks of the mean size of the ring's writes.
nlohmann::json measure_throughput(const ring_options& ring, const round_options& rounds,
                                  std::size_t payload_bytes);

// One-way latency of the simplest ring over a shared block: the owner writes the newest datagram
// into the block at a fixed rate, and the other side reads it at the same rate.
nlohmann::json measure_naive(const std::string& volume, unsigned rate_hz, unsigned seconds);

// Reads and writes of `nodes` idle nodes, as counted by the nodes and, for a block device, by the
// kernel. Only nodes 1 and 2 poll as configured. The others poll ten times a second, so that the
// result does not depend on the number of nodes on this machine.
nlohmann::json measure_idle(const ring_options& ring, std::uint16_t nodes, unsigned seconds);

// Throughput and lag of a copy: node 1 writes to the ring's volume, and its slot is copied to
// `target`. Formats both volumes.
nlohmann::json measure_copy(const ring_options& ring, const std::string& target,
                            const round_options& rounds);

// Forwards packets, without a disk, between two TUN interfaces named relay0, created in the network
// namespaces of two processes. Prints "ready", then runs until it is killed.
void run_relay(int pid_one, int pid_two);

}  // namespace diskhb::bench
