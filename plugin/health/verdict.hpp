// SPDX-License-Identifier: BSD-3-Clause
// The state of this node in one word, derived from its two connections to the other nodes: the
// network and the volume. doc/design/reporting.md, "The verdict", explains the rules. Pure
// functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "plugin/control/command_output.hpp"
#include "plugin/health/cluster_picture.hpp"

namespace diskhb::cli {

enum class verdict {
    ok,
    network_lost,  // most of the live nodes are unreachable over the network
    storage_lost,  // no ring works on this node, but it reaches a node over the network
    isolated,      // no ring works or carries this node, and it reaches no node over the network
    maintenance,   // no ring works on this node, as planned
    unknown,       // diskhbd gives no answer, but its ring carries Corosync; judge() never says so
};
const char* name_of(verdict value) noexcept;

// Whether the caller must find out if this node is quorate.
bool does_ring_stand_back(const health::cluster_picture& picture);

// The picture as it would be without a drill that has cut the network of `drilled_id` (0: of every
// node). All that the drill does not explain remains.
health::cluster_picture without_drill(health::cluster_picture picture, std::uint32_t drilled_id);

// The other nodes that are off the network, and have had no beat in the last second.
std::size_t count_absent(const health::cluster_picture& picture);

struct verdict_options {
    bool in_maintenance = false;
    bool may_be_quorate = true;
};

struct node_report {
    verdict how = verdict::ok;
    // Whether at least half of the live nodes are reached over the network; if no ring works,
    // whether at least one node is.
    bool network = true;
    bool storage = true;           // at least one ring is working
    bool on_ring = false;          // a node is reachable only over the ring
    bool sees_any = false;         // another node is heard, or reached over the network
    bool spare = true;             // all nodes on the network are also reached over the ring
    unsigned peers_heard = 0;      // nodes whose beats this node reads from a volume
    unsigned peers_late = 0;       // nodes that read our writes later than read_deadline_ms
    std::uint64_t latency_us = 0;  // time of one write and one read; see rounded_up()
    std::string reason;            // one sentence; empty if there is nothing to report
    bool maintenance = false;      // maintenance here or on a peer explains why `spare` is false
    bool may_be_quorate = false;   // for health(): the caller sets it if the node is isolated
    bool is_degraded() const noexcept {
        return !network || on_ring || (!spare && !maintenance) || peers_late != 0;
    }
    const char* health() const noexcept;  // "green", "yellow" or "red", for Pacemaker
};
// Takes only what this node sees by itself.
node_report judge(const health::cluster_picture& picture, const verdict_options& options = {});

control::verdict_output output_of(const node_report& report,
                                  const health::cluster_picture& picture);
// NAME=VALUE lines for the resource agent: verdict=ok, storage=1 ... degraded=0, reason=...
std::string to_attributes(const node_report& report);
std::string to_text(const node_report& report, const health::cluster_picture& picture);

// Rounds up to 1, 2 or 5 times a power of ten, so that the value rarely changes. 0 stays 0.
std::uint64_t rounded_up(double value) noexcept;

}  // namespace diskhb::cli
