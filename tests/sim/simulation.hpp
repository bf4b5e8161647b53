// SPDX-License-Identifier: BSD-3-Clause
// One run of a small cluster on a simulated volume. The seed decides the number of nodes, their
// settings and clocks, and the kinds and rates of faults. In the first phase faults occur and
// nothing wrong may be delivered; in the second they have ended and all nodes must reconnect.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "oracle.hpp"
#include "support/sim_intruder.hpp"

namespace diskhb::sim {

enum class fault : std::size_t {
    read_error,  // the first nine affect single I/Os, as in test::sim_fault
    write_error,
    slow,
    hang,
    lost_write,
    torn_write,
    misdirected_write,
    stale_read,
    bit_flip,
    crash,  // power loss of a node
    crash_mid_write,
    restart,           // a stopped node starts again as a new process
    farewell,          // orderly shutdown of a node
    freeze,            // a process stops for a while
    clock_rate,        // clock rates differ by up to 2 %
    rollback,          // the volume returns to an earlier state
    port_hang,         // no I/O of a node completes
    volume_loss,       // a node can no longer open the volume
    number_wrap,       // positions and sequence numbers start just below 2^64
    standstill,        // a node and its clock stop for 1 s to 10 min
    clock_jump,        // a node's clock jumps forward
    node_list,         // a node restarts without one peer in its list, or with the full list again
    old_block,         // a node's table block returns to an earlier state
    volume_formatted,  // the volume of running nodes has another uuid for a while
    volume_replaced,   // the device of running nodes holds no diskhb volume for a while
    count_
};
inline constexpr std::size_t fault_count = static_cast<std::size_t>(fault::count_);
const char* fault_name(fault which) noexcept;

struct outcome {
    std::vector<std::string> violations;  // empty if the run passed
    std::string settings;                 // the drawn settings as text
    std::uint64_t trace_hash = 0;
    std::array<std::uint64_t, fault_count> faults{};
    // By fault: the number of seeds that enabled it, whether it occurred or not.
    std::array<std::uint64_t, fault_count> drawn{};
    test::intrusion_counts intrusions{};
    void note_drawn(const std::vector<fault>& faults_drawn);
    std::uint64_t nodes = 0;
    std::uint64_t letters_sent = 0;
    std::uint64_t datagrams_delivered = 0;
    std::uint64_t messages_delivered = 0;
    excused_frames excused;
    std::uint64_t oldest_over_ttl_ns = 0;  // maximum age of a datagram beyond the TTL
    std::uint64_t virtual_ns = 0;
    // From the end of the faults until all pairs of nodes have exchanged payloads.
    std::uint64_t recovery_ns = 0;
    // Maximum number of blocks that any node began to write to a foreign volume.
    std::uint64_t foreign_blocks_most = 0;

    // Adds the counts of `other`, and updates the maxima.
    void add(const outcome& other);
};

struct sealing {
    bool is_sealed = false;
    bool has_intruder = false;  // a writer without the key changes the volume during the faults
};

// From this seed on, the logs are roomy and the frames large, so that the flusher overlaps its
// writes. Lower seeds are pinned to what they have always drawn.
inline constexpr std::uint64_t first_stream_seed = 4'000'001;

// Deterministic: the same seed gives the same outcome.
outcome simulate(std::uint64_t seed, sealing seal = {});
// Simulates a cluster without faults and with a moderate load: every datagram must arrive.
outcome simulate_health(std::uint64_t seed, sealing seal = {});
// Simulates a cluster in which the only fault is that one node at a time is paused while the others
// continue. Frames that are too old may then be delivered only by a read that was under way when
// the node was paused.
outcome simulate_standstills(std::uint64_t seed);

}  // namespace diskhb::sim
