// SPDX-License-Identifier: BSD-3-Clause
// The steps that take one node from what it has to what is wanted: with a ring, a quorum device and
// agents, or without. All nodes get the same steps, and differ only in what they have to do in
// each. Pure functions, except that the daemons' readers may resolve host names; thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/facts/node_survey.hpp"
#include "plugin/health/quorum_check.hpp"
#include "plugin/model/firewall.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/setup/conf_edit.hpp"

namespace diskhb::cli {

using word_list = std::vector<std::string>;

// The files of a conf_record are beside corosync.conf.
inline constexpr const char* before_suffix = ".before-diskhb";
inline constexpr const char* with_suffix = ".with-diskhb";

// The removal puts diskhb.toml and the key aside.
inline constexpr const char* removed_suffix = ".removed";

inline constexpr const char* paths_section = "\n[paths]\navoid_faulty_network = true\n";

// The command line.
struct setup_wish {
    bool remove = false;
    bool mends = false;  // no volume was named: the cluster has diskhb, and gets nothing new
    std::string shell;   // "pcs" or "crm", if the administrator has named one
    std::string volume;  // in a removal: of the only ring that goes
    word_list more_volumes;
    std::string copy_to;  // a device, or "storage"
    std::string receive;
    std::string quorum_volume;  // empty: `volume`
    std::string interface = "dhb0";
    std::optional<unsigned> link;
    std::string network;  // "10.9.1.0/24"; empty: choose a free one
    bool with_quorum = false;
    std::string quorum_mode;      // empty: that of diskhb.toml, or else last-man-standing
    bool without_quorum = false;  // --quorum=none
    bool without_agents = false;
    bool without_peers = false;
    bool keep_timers = false;
    unsigned seconds = 3;  // for the measurement
    std::string conf;      // empty: the corosync.conf that the daemons read
    std::string config = daemon::config_path_default;
    std::string socket;

    bool has_sites() const { return !receive.empty(); }
    bool has_target() const { return has_sites() && copy_to != "storage"; }
    bool drops_ring() const { return remove && !volume.empty(); }
    word_list ring_volumes() const;
    word_list own_volumes() const;  // also that of the quorum disk
    word_list all_volumes() const;  // also the copies
};

struct plan_facts {
    setup_wish wish;
    host_config config;
    bool is_config_borrowed =
        false;                 // this node has no diskhb.toml, so `config` is that of the others
    std::string their_config;  // that file, if this node's lacks something
    bool has_cluster = true;   // false if corosync.conf is gone, and Corosync does not run
    corosync::corosync_conf conf;
    std::string conf_text;
    std::optional<corosync::corosync_conf> master;  // of Proxmox VE
    std::map<std::string, std::string>
        overwritten;                          // the files that a shell would replace, by node
    std::optional<conf_record> record;        // from an earlier run on this node
    std::string planned_text;                 // left by a run that has not finished
    std::optional<corosync::conf_node> node;  // unset if this host is not in the cluster

    cluster_picture cluster;
    std::map<unsigned, std::map<std::uint32_t, std::string>>
        served;                                       // diskhbd's addresses, by link and node
    std::optional<std::set<unsigned>> running_links;  // unset if Corosync is not responding
    std::string cib;                                  // Pacemaker's configuration; empty if unknown
    bool has_pacemaker = false;                       // it runs
    net::network_use network_use;
    std::string effect_of_rules;  // what deleting the former rules would move; usually empty
    bool has_dlm_on_tcp = false;  // DLM has lockspaces or a resource, and uses TCP

    std::vector<net::interface_address> addresses;
    std::vector<net::ip_prefix> host_networks;   // this host has routes to them
    std::vector<net::ip_prefix> other_networks;  // the other nodes have
    std::set<std::string> interfaces;            // the TUNs of the rings that exist
    std::set<std::string> programs;              // those that are installed, also "ocf:diskhb"
    std::set<std::string> active_units;          // enabled and running
    qdevice_unit qdevice = qdevice_unit::none;
    std::vector<sbd_device_facts> sbd_devices;
    daemon::firewall firewall;
    bool is_in_maintenance = false;

    std::map<std::string, std::string> uuids;        // by path, of the volumes that are formatted
    std::map<unsigned, std::string> served_volumes;  // diskhbd's, by link
    std::set<std::uint32_t> site;  // the nodes that share our send volume, once they have met
    std::string volume_problem;    // why this node cannot use one
    std::uint16_t slots = 0;       // to format the volume with
    bool lacks_slots = false;      // a node needs `diskhb slot add`
    bool is_sealed = false;        // the volume is, or will be
    std::string authkey;           // to make the key file from; empty if that is not needed
    std::string found_keys;    // the same, if only another node or an earlier set-up has the key
    std::uint32_t key_id = 0;  // for a new volume
    bool has_key = false;
    std::vector<word_list> repairs;  // commands that this host needs before its daemons can start
    std::vector<std::uint32_t> departed;  // nodes whose slots are needed
    std::optional<corosync::ring_times> measured;
    std::chrono::microseconds usual_lag{0};  // from a write until another node has read it
    bool is_volume_slow = false;             // in each of several measurements

    // The new corosync.conf, once the nodes have agreed on it.
    std::optional<std::string> agreed;
    bool must_drop_device = false;  // another node does

    std::string uuid_of(const std::string& path) const {
        return uuids.contains(path) ? uuids.at(path) : "";
    }
    bool is_in_config(const std::string& text) const {
        return !is_config_borrowed && text == config.text;
    }
};

// Runs a command, or writes a file.
struct setup_action {
    word_list command;
    bool may_fail = false;
    std::string file{};
    std::string content{};
    std::string authkey{};  // `file` is a key file that is made from this, before any command
    bool is_key = false;    // `content` is that of a key file
};

// What a node waits for before a step.
enum class precondition {
    none,
    voting,       // the daemons of all nodes vote, although Corosync may not count them yet
    ready,        // its daemons hear all nodes, and vote
    protecting,   // the running Corosync uses ring and vote on all nodes
    independent,  // the cluster needs neither a ring nor the vote
    released,     // the running Corosync no longer has what is removed
};

struct setup_step {
    std::string what;
    std::vector<setup_action> actions{};  // none if this node has nothing to do
    precondition needs = precondition::none;
    bool is_for_one = false;   // one node acts for all
    bool is_commit = false;    // from here on, a failure is not undone
    bool is_for_site = false;  // with is_for_one: one for each send volume
};

struct setup_plan {
    unsigned link = 0;
    std::vector<unsigned> links;       // of all rings that the command names
    std::string request;               // nodes act together only if this is the same
    bool needs_all = false;            // the other nodes must take the same steps at the same time
    std::vector<setup_action> format;  // comes before the measurement, and so before the steps
    std::vector<setup_step> steps;
    std::vector<setup_action> undo;
    std::string new_conf;             // corosync.conf afterwards
    std::string new_config;           // diskhb.toml afterwards
    std::vector<std::uint64_t> rank;  // all nodes take the new_conf with the highest
    word_list price;
    word_list notes;
    std::vector<setup_error> obstacles;      // why the steps must not be taken now
    std::shared_ptr<const setup_plan> next;  // set if these steps only take the device out

    bool changes_anything() const;
};

// These throw setup_error if the wish cannot be fulfilled with these files.
setup_plan plan_setup(const plan_facts& input);    // adds what is missing
setup_plan plan_removal(const plan_facts& input);  // takes the surplus out (wanted_state.hpp)
// First the one that takes out, then the one that adds.
setup_plan plan_for(const plan_facts& input);

// Throws setup_error(exit_config) for a cluster that cannot have a ring.
void refuse_unfit(const corosync::corosync_conf& conf);

// Why ring and vote cannot be taken out now, with the remedy; empty if that is known to be safe.
// `conf`: corosync.conf afterwards.
std::string why_dependent(const corosync::corosync_conf& conf, const cluster_picture& cluster,
                          bool has_ring);

// Whether the running Corosync is known to lack our quorum device, and in a removal the rings.
bool is_released(const plan_facts& input);

}  // namespace diskhb::cli
