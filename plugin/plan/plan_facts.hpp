// SPDX-License-Identifier: BSD-3-Clause
// What a plan is made from: the command line, and what a survey has found. Plain values.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/firewall/firewall.hpp"
#include "plugin/health/host_facts.hpp"
#include "plugin/health/layout_gaps.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/plan/conf_edit.hpp"
#include "plugin/plan/manager_facts.hpp"
#include "plugin/volume/placement.hpp"

namespace diskhb::plan {

using word_list = std::vector<std::string>;

// Also under another name. May look at the paths.
bool is_among(const word_list& paths, const std::string& path);

// The files of a conf_record are beside corosync.conf.
inline constexpr const char* before_suffix = ".before-diskhb";
inline constexpr const char* with_suffix = ".with-diskhb";

// The removal puts diskhb.toml and the key aside.
inline constexpr const char* removed_suffix = ".removed";

inline constexpr const char* paths_section = "\n[paths]\navoid_faulty_network = true\n";

// The command line.
struct setup_wish {
    bool remove = false;
    std::string shell;  // "pcs" or "crm", if the administrator has named one
    // One for each ring. None: the rings stay as they are. In a removal: of the only ring that
    // goes.
    word_list volumes;
    std::string copy_to;  // a device, or "storage"
    std::string receive;
    std::string quorum_volume;  // empty: that of the first ring
    std::string interface = "dhb0";
    std::optional<unsigned> link;
    std::string network;  // "10.9.1.0/24"; empty: choose a free one
    bool with_quorum = false;
    std::string quorum_mode;      // empty: that of diskhb.toml, or else last-man-standing
    bool without_quorum = false;  // --quorum=none
    bool without_agents = false;
    bool without_peers = false;
    std::optional<bool> relay;   // unset: as in diskhb.toml
    bool asks_to_close = false;  // --no-standby
    bool keep_timers = false;
    unsigned seconds = 3;  // for the measurement
    std::string conf;      // empty: the corosync.conf that the daemons read
    std::string config = daemon::config_path_default;
    std::string socket;
    bool is_sent_by_ssh = false;  // from or to this node, so the others have the same paths

    bool has_sites() const { return !receive.empty(); }
    bool has_target() const { return has_sites() && copy_to != "storage"; }
    bool drops_ring() const { return remove && !volumes.empty(); }
    bool is_repair() const { return !remove && volumes.empty(); }
    bool names_interface() const { return interface != setup_wish().interface; }
    word_list own_volumes() const;  // also that of the quorum disk
    word_list all_volumes() const;  // also the copies
};

// The arguments that ask for the same on another node.
word_list arguments_of(const setup_wish& wish);

enum class unit_state { absent, masked, stopped, running };

struct surveyed_host {
    std::vector<net::interface_address> addresses;
    std::vector<net::ip_prefix> networks;  // it has routes to them
    net::network_use network_use;
    std::set<std::string> interfaces;    // the TUNs of the rings that exist
    std::set<std::string> programs;      // those that are installed, also "ocf:diskhb"
    std::set<std::string> active_units;  // enabled and running
    std::set<std::string> running_units;
    std::set<std::string> enabled_units;
    std::string served_name;                         // the cluster's, as the running diskhbd has it
    std::map<unsigned, std::string> link_addresses;  // this node's, in the running Corosync
    unit_state attributes_unit = unit_state::absent;
    health::qdevice_unit qdevice = health::qdevice_unit::none;
    bool has_relay_drop_in = false;
    std::vector<health::relay_interface> relay;  // empty unless the relay is wanted
    manager_facts managers;
    std::vector<health::sbd_device_facts> sbd_devices;
    daemon::firewall firewall;
    bool is_in_maintenance = false;
    bool has_dlm_on_tcp = false;     // DLM has lockspaces or a resource, and uses TCP
    std::vector<word_list> repairs;  // commands that it needs before its daemons can start
};

struct surveyed_pacemaker {
    bool runs = false;
    std::string cib;              // empty if unknown
    std::string effect_of_rules;  // what deleting the former rules would move; usually empty
};

struct surveyed_volumes {
    // By path. A volume that is in neither is empty.
    std::map<std::string, std::string> uuids;             // of those that work
    std::map<std::string, setup_error> problems;          // why this node cannot use one
    std::map<std::string, volume::placement> placements;  // of those that work or are empty
    word_list former;  // are named, and have the former name of the cluster; they count as empty
    word_list fresh;   // were named and empty at some look of this run
    std::uint64_t log_bytes = 0;          // that this site's send volume has, or gets
    std::uint16_t slots = 0;              // to format one with
    bool lacks_slots = false;             // a node needs `diskhb slot add`
    bool is_slot_taken = false;           // this node's, by another host
    std::vector<std::uint32_t> departed;  // nodes whose slots are needed
    std::optional<corosync::ring_times> measured;
    std::chrono::microseconds usual_lag{0};  // from a write until another node has read it
    bool is_slow = false;                    // in each of several measurements

    std::string uuid_of(const std::string& path) const {
        return uuids.contains(path) ? uuids.at(path) : "";
    }
};

struct surveyed_seal {
    bool is_used = false;      // the volume is sealed, or will be
    std::string authkey;       // to make the key file from; empty if that is not needed
    std::string found_keys;    // the same, if only another node or an earlier set-up has the key
    std::uint32_t key_id = 0;  // for a new volume
    bool has_key = false;
    bool draws_key = false;  // there is none, and nothing to make one from
};

struct surveyed_others {
    std::vector<cli::host_config> configs;  // their diskhb.toml, if this node's may lack something
    std::map<std::string, std::string> overwritten;  // files that a shell would replace, by node
    // The rest is known once the nodes have met.
    std::vector<net::ip_prefix> networks;
    std::set<std::uint32_t> site;       // the nodes that share our send volume
    std::optional<std::string> agreed;  // the new corosync.conf
    std::set<unsigned> kept_links;      // some node does not take them for former rings
    bool drop_device = false;
    bool lack_agents = false;  // the package is not installed on some node
};

struct plan_facts {
    setup_wish wish;
    cli::host_config config;
    bool is_config_borrowed = false;  // this node has no diskhb.toml, so it is that of the others
    bool has_cluster = true;          // false if corosync.conf is gone, and Corosync does not run
    corosync::corosync_conf conf;
    std::string conf_text;
    std::optional<corosync::corosync_conf> master;  // of Proxmox VE
    std::optional<cli::conf_record> record;         // from an earlier run on this node
    std::string planned_text;                       // left by a run that has not finished
    std::optional<corosync::conf_node> node;        // unset if this host is not in the cluster

    health::cluster_picture cluster;
    surveyed_host host;
    health::running_state running;
    surveyed_pacemaker pacemaker;
    surveyed_volumes volumes;
    surveyed_seal seal;
    surveyed_others others;

    bool is_in_config(const std::string& text) const {
        return !is_config_borrowed && text == config.text;
    }
    // The one that stands for the command: the first that it names, or else that of its ring.
    std::string leading_volume() const;
    // The diskhb.toml of the other nodes; null unless it is the same for all.
    const cli::host_config* common_config() const;
};

}  // namespace diskhb::plan
