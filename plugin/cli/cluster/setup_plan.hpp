// SPDX-License-Identifier: BSD-3-Clause
// The steps that add a ring, a quorum device and agents to a running cluster, with pcs or crmsh:
// the commands that an administrator would type, with this cluster's values filled in. Pure
// functions; thread-safe.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "plugin/cli/cluster/conf_edit.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/net/ip_prefix.hpp"

namespace diskhb::cli {

enum class cluster_shell { pcs, crm };

inline constexpr const char* interface_default = "dhb0";
// The files of a conf_record are beside corosync.conf.
inline constexpr const char* before_suffix = ".before-diskhb";
inline constexpr const char* with_suffix = ".with-diskhb";

// What the running Corosync uses, which may differ from corosync.conf.
struct running_corosync {
    std::set<unsigned> links;
    bool has_device = false;
};

struct plan_facts {
    cluster_shell shell = cluster_shell::pcs;
    corosync::corosync_conf conf;
    std::string conf_text;
    std::vector<net::ip_prefix>
        host_networks;      // networks this host has routes to; the ring should avoid them
    std::string node_name;  // this host's node name; empty if it is not in the cluster
    std::string volume;
    std::string interface = interface_default;
    std::string network;  // "10.9.1.0/24"; empty: choose a free one
    std::string config_path;
    // The link of the ring, if diskhb.toml or the administrator names it. It is added to
    // corosync.conf unless it is there already, because another node or an earlier run added it.
    std::optional<unsigned> ring_link;
    std::vector<unsigned> ring_links;         // of all rings in diskhb.toml
    bool has_config = false;                  // diskhb.toml exists
    bool has_quorum_config = false;           // diskhb.toml has a [quorum] section
    std::optional<running_corosync> running;  // nullopt if Corosync is not responding
    std::string cib;                          // Pacemaker's configuration; empty if unknown
    bool has_dlm_on_tcp = false;              // DLM has lockspaces or a resource, and uses TCP
    bool is_formatted = false;                // the volume is formatted for this cluster
    std::uint16_t slots = 0;                  // number of slots to format the volume with
    bool lacks_slots = false;                 // a node needs `diskhb slot add`
    bool with_quorum = false;                 // add a quorum device
    bool with_shim = false;                   // the unit corosync-qdevice is installed
    bool with_agents = true;
    bool with_peers = true;
    std::optional<conf_record> record;  // from an earlier run on this node
    corosync::timers timers;
    device_values device;
};

// What --apply verifies immediately before a step.
enum class precondition {
    none,
    independent,  // the cluster needs neither a ring nor the vote
    released,     // the running Corosync has neither a ring nor the quorum device
    connected,    // the new ring has had time to connect to the other nodes
};

struct setup_step {
    std::string what;                  // description of the step, one sentence
    std::vector<std::string> command;  // empty if there is no command to run
    std::string file;                  // file to write `content` to
    std::string content;
    bool by_hand = false;   // a manual step, not run by --apply; `what` says why
    bool may_fail = false;  // --apply continues if the command fails
    bool is_first = false;  // a manual step that must be done before --apply can run
    precondition needs = precondition::none;
};

struct setup_plan {
    unsigned link = 0;
    std::vector<setup_step> steps;
    // The new corosync.conf; empty if unchanged. pcs writes its own version of it.
    std::string new_conf;
    std::optional<conf_record> record;  // --apply saves it before the first step
};

// Throws setup_error(exit_config) for a cluster that cannot have a ring.
void refuse_unfit(const corosync::corosync_conf& conf);

// REQUIRES: refuse_unfit() accepts the cluster. Throws setup_error: exit_config if there is no
// place for the ring or the quorum device, exit_usage for an unusable network.
setup_plan plan_setup(const plan_facts& input);

// The command that sets up the ring on another node after this one has added it as `link`.
std::vector<std::string> command_for_others(const plan_facts& input, unsigned link);

// The commands that copy this node's corosync.conf to all nodes, and that make all nodes read it.
std::vector<std::string> push_command(cluster_shell shell);
std::vector<std::string> reload_command(cluster_shell shell);

// The plan as shell commands with comments, ready to paste into a terminal.
std::string to_text(const setup_plan& plan);
// The step's command, quoted for a shell; empty if it has none.
std::string command_line(const setup_step& step);
// Quotes a word for a shell, if necessary.
std::string quoted(const std::string& word);

}  // namespace diskhb::cli
