// SPDX-License-Identifier: BSD-3-Clause
// The state of this node in one word, derived from its two connections to the other nodes: the
// network and the volume. doc/design/reporting.md, "The verdict", explains the rules. Pure
// functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/control/command_output.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/status/findings/faults.hpp"

namespace diskhb::cli {

// A volume that has not responded for this long counts as lost.
inline constexpr double stall_ms_max = 2000;

enum class verdict {
    ok,
    network_lost,  // most of the live nodes are unreachable over the network
    storage_lost,  // no ring works on this node, but it reaches a node over the network
    isolated,      // no ring works or carries this node, and it reaches no node over the network
    maintenance,   // no ring works on this node, as planned
    unknown,       // diskhbd gives no answer, but its ring carries Corosync; judge() never says so
};
const char* name_of(verdict value) noexcept;

// One ring of this node.
struct ring_facts {
    std::string interface;
    unsigned link = 0;
    bool works = false;   // the ring is running, with its interface up and its volume responding
    std::string problem;  // why the ring is not working; one line
    double write_us = 0;  // median write latency
    double read_us = 0;
    bool is_starting = false;  // it checks its slot, as it does for a moment after each start
};

// Another node in the nodelist.
struct peer_facts {
    std::uint32_t node_id = 0;
    std::string name;         // empty if unknown
    bool on_network = false;  // a link that is not a ring is connected, and is not avoided
    bool on_ring = false;     // the link of a selected ring is connected, and may be used
    bool heard = false;       // this node reads that node's beats from a ring's volume
    bool unseen = false;      // our volume does not respond, so the node's state is unknown
    bool late = false;        // reads our writes later than read_deadline_ms on every ring
    bool in_maintenance = false;
    control::node_path_status path;  // as diskhbd reports it; the defaults if it does not
    bool falters = true;      // no beat in the last second, although it may still count as heard
    bool reads_late = false;  // `late` is no mere sign that it has just died
};

struct node_facts {
    std::uint32_t node_id = 0;
    std::vector<ring_facts> rings;
    std::vector<peer_facts> peers;
    bool in_maintenance = false;
    bool may_be_quorate = true;  // the caller need only find out if the ring stands back

    bool does_ring_stand_back() const noexcept;
};

// Combines diskhbd's reply to "status" with the states of Corosync's links. `interface` selects one
// ring; empty: all. Throws setup_error(exit_usage) if there is no such ring.
node_facts facts_of(const control::ring_daemon_status& status, const corosync::link_report& links,
                    const std::string& interface);
// Returns the facts that are known when diskhbd is not responding; `problem` is the reason.
// `rings`: interface and link of the rings in diskhb.toml.
node_facts facts_without_daemon(std::vector<ring_facts> rings, const corosync::link_report& links,
                                const std::string& problem);

// The facts as they would be without a drill that has cut the network of `drilled_id` (0: of every
// node). All that the drill does not explain remains.
node_facts without_drill(node_facts facts, std::uint32_t drilled_id);

drill::view view_of(const node_facts& facts);
// Those that this node can see by itself.
fault_list faults_of(const node_facts& facts);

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
node_report judge(const node_facts& facts);

control::verdict_output output_of(const node_report& report, const node_facts& facts);
// NAME=VALUE lines for the resource agent: verdict=ok, storage=1 ... degraded=0, reason=...
std::string to_attributes(const node_report& report);
std::string to_text(const node_report& report, const node_facts& facts);

// Rounds up to 1, 2 or 5 times a power of ten, so that the value rarely changes. 0 stays 0.
std::uint64_t rounded_up(double value) noexcept;

}  // namespace diskhb::cli
