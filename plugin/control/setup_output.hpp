// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb check --json` and `diskhb setup --json`; see command_output.hpp.
#pragma once

#include "plugin/control/command_output.hpp"

namespace diskhb::control {

// One row of `diskhb status`; diskhb(8) lists the words.
struct node_row {
    std::uint32_t node = 0;
    std::string name;
    std::string network;
    std::string ring;
    std::string volume;
    std::string vote;
};
BOOST_DESCRIBE_STRUCT(node_row, (), (node, name, network, ring, volume, vote))

// The volumes that diskhb.toml names for one use. All nodes must have the same `identity`.
struct named_volumes {
    std::string use;  // "link 1", "the quorum disk"
    std::string paths;
    std::string identity;
};
BOOST_DESCRIBE_STRUCT(named_volumes, (), (use, paths, identity))

struct cluster_check_output : check_output {
    std::string state;  // "protected", "degraded", "not protected", "unknown"
    std::string reason;
    std::vector<node_row> nodes;
    std::uint32_t corosync_conf_digest = 0;  // the same for files with the same values
    std::vector<named_volumes> volumes{};
    std::optional<std::vector<std::string>> config_lines{};  // diskhb.toml
    std::optional<std::string>
        shared_keys{};  // of diskhb.toml, which must be the same on all nodes
    // The same with the defaults of this node. Nodes may differ in these.
    std::optional<std::string> keys_with_defaults{};
};
BOOST_DESCRIBE_STRUCT(cluster_check_output, (check_output),
                      (state, reason, nodes, corosync_conf_digest, volumes, config_lines,
                       shared_keys, keys_with_defaults))

// A ring on which Corosync has no connection to a node, although it has one on another ring.
struct lost_link {
    std::uint32_t node = 0;
    unsigned link = 0;
    std::string interface;
};
BOOST_DESCRIBE_STRUCT(lost_link, (), (node, link, interface))

// What a node tells the others beside its view of the links.
struct node_note {
    std::string ring_use;  // which traffic other than Corosync's is on the ring now
    std::string choice;    // why the ring stands back, or why a link is avoided
    bool ring_stands_back = false;
    std::vector<std::string> problems;          // of a diskhbd that runs
    std::optional<cluster_check_output> check;  // only on request
    std::vector<std::uint32_t> late{};          // nodes that miss read_deadline_ms
    std::vector<std::uint32_t> faulty{};        // nodes to which a network works, but badly
    std::string copy_fault{};          // why its writes do not reach the other site in time
    std::vector<std::string> relay{};  // who relays for whom, or why the relay stays off
    std::vector<lost_link> lost_links{};
    bool is_ring_closed = false;               // that is why it stands back
    std::vector<std::string> relay_actions{};  // those in `relay` that its record has too
    std::vector<unsigned> storage_faults{};    // links of the rings that their storage stops
};
BOOST_DESCRIBE_STRUCT(node_note, (),
                      (ring_use, choice, ring_stands_back, problems, check, late, faulty,
                       copy_fault, relay, lost_links, is_ring_closed, relay_actions,
                       storage_faults))

struct setup_output : command_output {
    std::string state;       // "planned", "running", "waiting", "done", "failed"
    bool changed = false;    // in a plan: whether --apply would change anything
    bool needs_all = false;  // all nodes take the steps together
    std::vector<std::string> price;
    std::vector<std::string> steps;  // planned, or taken
    std::vector<std::string> notes;
    std::vector<std::string> waiting_for;  // the nodes on which the command must still run
    std::string error;                     // in a plan: why --apply would be refused now
    int exit_code = 0;                     // of that error
    // Only in a plan, and only if it changes them: the new content of the files.
    std::optional<std::string> corosync_conf;
    std::optional<std::string> config;
    std::optional<std::string> present_conf;      // in a plan: corosync.conf as it is
    std::optional<std::string> firewall_command;  // opens the rings in firewalld or ufw
};
BOOST_DESCRIBE_STRUCT(setup_output, (command_output),
                      (state, changed, needs_all, price, steps, notes, waiting_for, error,
                       exit_code, corosync_conf, config, present_conf, firewall_command))

}  // namespace diskhb::control
