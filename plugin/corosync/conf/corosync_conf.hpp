// SPDX-License-Identifier: BSD-3-Clause
// Reads corosync.conf the way Corosync does: the text (exec/coroparse.c in Corosync 3.1.7) and the
// values derived from it (exec/totemconfig.c). Used at startup and on reload. read_corosync_conf
// and read_host_identity query the system, and find_local_node may resolve host names; all other
// functions are pure. Thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "diskhb/error.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::corosync {

// Proxmox VE copies this file over corosync.conf, unless that has a higher config_version.
inline constexpr const char* proxmox_master_path = "/etc/pve/corosync.conf";

inline constexpr std::size_t link_count_max = 8;     // INTERFACE_MAX
inline constexpr std::uint32_t node_id_max = 65535;  // with knet; udp and udpu have no limit
inline constexpr std::uint16_t default_port = 5405;  // for link 0; link N uses default_port + N
inline constexpr std::size_t node_count_max = 128;   // our own limit: the slots of a volume

// One "key: value" as written in the file, with the full path ("totem.token"). Keys of a node in
// the nodelist have paths like "nodelist.node.0.name".
struct conf_item {
    std::string path;
    std::string value;
    unsigned line = 0;
};

struct totem_values {
    std::string cluster_name;  // empty if not given
    std::string transport = "knet";
    std::string link_mode = "passive";
    std::string crypto_cipher = "none";
    std::string crypto_hash = "none";
    net::ip_preference ip_version = net::ip_preference::v6_first;
    // The effective token timeout: the value in the file, plus the coefficient for each node beyond
    // two.
    std::uint32_t token_ms = 0;
    std::uint32_t token_coefficient_ms = 0;
    std::uint32_t token_retransmits_before_loss = 0;
    std::uint32_t token_retransmit_ms = 0;
    std::uint32_t hold_ms = 0;
    std::uint32_t join_ms = 0;
    std::uint32_t consensus_ms = 0;
    std::uint32_t knet_mtu_bytes = 0;  // 0: determined by path MTU discovery

    bool encrypted() const noexcept { return crypto_cipher != "none" || crypto_hash != "none"; }
    std::uint32_t hash_bytes() const noexcept;  // size of a digest; 0 for "none" or an unknown hash
};

inline constexpr std::array crypto_keys = {"totem.secauth", "totem.crypto_cipher",
                                           "totem.crypto_hash"};
// Sets cipher and hash from those of crypto_keys that are given. Any name is accepted, since newer
// releases take theirs from knet.
void set_crypto(totem_values& totem, const std::map<std::string, std::string>& given,
                bool is_enforced);
// Whether the installed Corosync encrypts even without these keys.
bool is_encryption_enforced();

// A knet link with its effective timers.
struct knet_link {
    bool configured = false;  // a node has an address on this link, or the link has a section
    std::uint16_t port = 0;
    std::uint8_t priority = 1;
    std::uint32_t ping_interval_ms = 0;
    std::uint32_t ping_timeout_ms = 0;
    std::uint32_t pong_count = 0;
    std::string transport = "udp";
    bool timers_given = false;  // the file sets both the ping interval and the ping timeout
};

struct conf_node {
    std::string name;                                      // empty if not given
    std::uint32_t node_id = 0;                             // not 0
    std::array<std::string, link_count_max> ring_address;  // by link, as written; empty if unset
    unsigned line = 0;                                     // line where the node's section starts
    std::uint32_t votes = 1;
};

struct corosync_conf {
    std::string path;
    totem_values totem;
    std::array<knet_link, link_count_max> links;
    std::vector<conf_node> nodes;
    std::vector<conf_item> items;  // all items, in file order

    // The last value given for a path, as in Corosync's map.
    std::optional<std::string> find(std::string_view item_path) const;
    // Throws setup_error(exit_config) if the value is not a number up to `maximum`.
    std::optional<std::uint32_t> number(std::string_view item_path,
                                        std::uint32_t maximum = UINT32_MAX) const;
    // The values whose paths have this prefix. Omits "quorum_votes: 1", a default that pcs deletes.
    std::map<std::string, std::string> values(std::string_view prefix = "") const;
    // Whether the quorum device is that of diskhb. corosync-qdisk has the same model, but keys of
    // its own.
    bool has_our_device() const {
        return find("quorum.device.model") == "disk" && values("quorum.device.disk.").empty();
    }
    const conf_node* find_node(std::uint32_t node_id) const noexcept;
    // Whether Corosync asks for SCHED_RR at the highest priority (exec/main.c).
    bool is_realtime() const { return find("system.sched_rr").value_or("yes") == "yes"; }
};

// Throws setup_error(exit_config) with "PATH:LINE: reason" for a file that Corosync would reject,
// and for a nodelist that knet would reject (missing, duplicate or too large node ids).
corosync_conf parse_corosync_conf(std::string_view text, const std::string& path,
                                  bool is_encryption_enforced = false);

// The text of a configuration file, of Corosync or of diskhb, of at most 1 MiB. Throws setup_error:
// exit_permission if access is denied, otherwise exit_config. `if_missing` ends that message.
std::string read_config_file(const std::string& path, const char* if_missing);
corosync_conf read_corosync_conf(const std::string& path);

// The message as it must read on Proxmox VE, where an edit of the local file would not last.
std::string naming_master(std::string message);

// Used to find this host in the nodelist.
struct host_identity {
    std::string node_name;                   // uname -n
    std::vector<net::ip_address> addresses;  // the addresses of all local interfaces
};
host_identity read_host_identity();

// Finds the local node the way Corosync does (find_local_node): by the host name, then by the host
// name with its domain removed component by component, then by the names in the nodelist without
// their domain, and finally by comparing the addresses of our interfaces with name and ring0_addr.
// Omits Corosync's reverse lookups of our addresses, which would wait for a name server during
// boot. Null if no node matches.
const conf_node* find_local_node(const corosync_conf& conf, const host_identity& host);

// This node's addresses on Corosync's links other than the rings. May block: resolves host names.
std::vector<net::ip_address> addresses_on_network(const corosync_conf& conf,
                                                  const std::vector<unsigned>& ring_links);

}  // namespace diskhb::corosync
