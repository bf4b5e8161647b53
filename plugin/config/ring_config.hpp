// SPDX-License-Identifier: BSD-3-Clause
// All settings of diskhbd, read from diskhb.toml and corosync.conf. Errors are thrown as
// setup_error(exit_config), with a one-line message that contains the position in the file. If the
// nodelist does not contain this host yet, or if a name that a ring or a route needs does not
// resolve yet, the exception is a `not_yet`, a subclass of setup_error. diskhb.toml(5) is the user
// documentation.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "diskhb/node.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/config/path_config.hpp"
#include "plugin/config/peer_config.hpp"
#include "plugin/config/route_config.hpp"
#include "plugin/config/settings.hpp"
#include "plugin/config/volume_roles.hpp"
#include "plugin/net/packet.hpp"

namespace diskhb::ringd {

inline constexpr const char* socket_path_default = "/run/diskhb/diskhbd.sock";
inline constexpr const char* copy_socket_path_default = "/run/diskhb/diskhb-copyd.sock";
inline constexpr const char* interface_default = "dhb0";

// UDP port on which other nodes request an immediate copy of this node's writes; used only if a
// ring has receive volumes.
inline constexpr std::uint16_t request_port_default = 5420;

// MTU of the TUN. knet fragments Corosync's messages to fit the MTU, so the MTU determines the
// throughput of large messages.
inline constexpr std::uint32_t mtu_bytes_default = 16000;
// Number of packets that can wait in the TUN while the reader is busy; also the limit of its queue
// discipline.
inline constexpr std::uint32_t queue_packets_default = 4000;

// Size of each of the two buffers for [[route]] packets: enough for TCP, and for 0.1 s at 10 MB/s.
inline constexpr std::size_t routed_queue_bytes_default = 1 << 20;

// Frames expire after knet's ping timeout divided by this number: delivering a backlog that knet
// has long given up on harms totem more than losing it (libknet 1.25, host.c: old sequence numbers
// reset the window for duplicate detection). knet gives up half of that timeout after a stall
// begins, at the earliest. A shorter TTL loses packets on a slow volume, and totem needs seconds to
// repeat them.
inline constexpr std::uint32_t ttl_fraction_of_ping_timeout = 4;
inline constexpr std::chrono::milliseconds ttl_default_min{50};
inline constexpr std::chrono::milliseconds ttl_default_max{1000};

struct ring_peer {
    std::uint32_t node_id = 0;
    std::string name;  // from corosync.conf; empty if the node has no name there
    net::ip_address address;
};

// A node's address on link 0, the network used alongside the rings.
struct network_address {
    std::uint32_t node_id = 0;
    net::ip_address address;
};

struct ring_config {
    std::string interface;
    std::string route_interface;  // exists only if a [[route]] or `peers` uses the ring
    unsigned link = 0;            // Corosync's link number
    std::string volume;           // the send volume
    volume_roles roles;
    std::uint32_t mtu_bytes = mtu_bytes_default;
    std::uint32_t queue_packets = queue_packets_default;
    net::ip_address address;       // this node's address, set as /32 or /128
    std::vector<ring_peer> peers;  // all other nodes
    // As written in the file: the keys that set or disable times that depend on corosync.conf.
    std::vector<std::optional<double>> given_times;
    net::knet_traits knet;
    node_options engine;  // engine options; running_ring adds the callbacks
};

struct daemon_config {
    std::string corosync_conf_path;
    std::string control_socket;
    std::string copy_socket;         // diskhb-copyd's control socket
    std::uint16_t request_port = 0;  // UDP, for copy requests from other nodes; 0: disabled
    // Whether all threads are real-time. For those of a ring, see node_options::realtime_priority.
    bool realtime = false;
    std::string cluster_name;
    std::uint32_t node_id = 0;
    std::string node_name;
    std::vector<corosync::conf_node> nodes;  // as listed in corosync.conf
    std::vector<network_address> network;    // link 0 addresses of all nodes, if resolved
    std::vector<ring_config> rings;
    std::vector<route_config> routes;  // including routes that this node neither uses nor carries
    peer_config peers;  // has the paths of the nodelist also for paths.avoids_faulty_network
    config::path_config paths;
    std::vector<net::ip_address> cluster_addresses;  // addresses of all nodes on all links; sorted
    // Host names that do not resolve yet. The rings do not need them; diskhbd looks them up again
    // later.
    std::vector<std::string> unresolved;
    config::settings settings;  // for the status
};

// Whether any ring has receive volumes.
bool has_copies(const daemon_config& config) noexcept;

// Empty if a ring's interface may have this name.
std::string interface_problem(const std::string& name);
std::string read_interface(daemon::toml_section& section);
unsigned read_link(daemon::toml_section& section);

daemon_config config_in(const toml::table& root, const std::string& path,
                        const daemon::host_questions& host);
daemon_config parse_config(std::string_view text, const std::string& path,
                           const daemon::host_questions& host);
// Like parse_config(), but reads the file. Throws setup_error(exit_permission) if access is denied.
daemon_config read_config(const std::string& path, const daemon::host_questions& host);

// Sets only the paths of the sockets, for a daemon that waits for the rest.
daemon_config sockets_in(const std::string& path);

// Human-readable lines describing what the daemon would do, for `diskhbd --check`. take_nodes()
// compares the lines of the old and the new configuration to find what needs a restart.
std::string describe(const daemon_config& config);

}  // namespace diskhb::ringd
