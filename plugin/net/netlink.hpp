// SPDX-License-Identifier: BSD-3-Clause
// The rtnetlink requests needed for a ring's interface and for routes, using libmnl. Not
// thread-safe. A request can block without limit, unless limit_waiting() was called. References:
// rtnetlink(7), linux/rtnetlink.h, linux/pkt_sched.h.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "diskhb/error.hpp"
#include "plugin/net/ip_address.hpp"
#include "plugin/net/ip_prefix.hpp"

struct mnl_socket;
struct nlmsghdr;

namespace diskhb::net {

class netlink_thread;

// The protocol number (rtm_protocol) that marks the routes to the peers' addresses on a ring. No
// well-known daemon uses this number.
inline constexpr std::uint8_t route_protocol = 216;
// The protocol number that marks the routes and rules set up for [[route]] in diskhb.toml, and the
// number of their routing table. diskhbd removes these routes and rules when it stops and when it
// starts.
inline constexpr std::uint8_t carried_protocol = 217;
inline constexpr std::uint32_t carried_table = 217;
// The priorities of its rules: between those for the local and the main table.
inline constexpr std::uint32_t own_packets_priority = 21600;
inline constexpr std::uint32_t carried_priority = 21700;
// The routing table for `peers`, and the priorities of its rules: ahead of those that
// administrators commonly use. Routes and rules are marked with carried_protocol.
inline constexpr std::uint32_t peer_table_id = 217001;
inline constexpr std::uint32_t peer_priority_first = 21;
inline constexpr std::uint32_t peer_priority_last = 25;
// The same for the route that knet's packets take if the host has none.
inline constexpr std::uint32_t last_resort_table_id = 217002;
inline constexpr std::uint32_t last_resort_priority = 217002;
// Two more tables that count only if the host has no route. Their rules have the same numbers.
inline constexpr std::uint32_t spare_ring_table_id = 217003;
inline constexpr std::uint32_t spare_port_table_id = 217004;
// For packets that are taken from a port that has failed. The ring's link is added to the table.
inline constexpr std::uint32_t diverted_table_id = 217010;
inline constexpr std::uint32_t diverted_priority = 26;
// Packets with this mark never take the ring: probes, and all after diskhbd has frozen.
inline constexpr std::uint32_t peer_mark_mask = 0xff000000;
inline constexpr std::uint32_t peer_expired_mark = std::uint32_t{carried_protocol} << 24;
// Leads a packet to the table of diverted packets for this ring.
constexpr std::uint32_t diverted_mark(unsigned link) noexcept {
    return peer_expired_mark + ((link + 1) << 24);
}

// Metric of the guard routes: unreachable routes that catch packets for a peer while the ring's
// interface is down. The metric is so high that any other route to the address takes precedence.
inline constexpr std::uint32_t guard_metric = 4000000000;

using mac_address = std::array<std::uint8_t, 6>;

struct link_info {
    int index = 0;
    bool up = false;
    bool has_carrier = false;  // for a TUN: a process has opened it
    std::uint32_t mtu_bytes = 0;
    std::uint32_t queue_packets = 0;
    std::string kind;  // "tun", "veth", ...; empty for hardware
    std::string name;
    int master = 0;                    // the index of its bridge or bond
    int parent = 0;                    // of a VLAN, if that is in this namespace
    std::optional<mac_address> mac{};  // only of Ethernet with ARP
    bool has_xdp = false;
    std::uint32_t moved_bytes = 0;  // sent and received; it wraps
    std::uint16_t vlan_id = 0;      // of a VLAN
    bool filters_vlans = false;     // of a bridge
};

// An entry of the table of ARP or neighbour discovery, or of `bridge fdb`, which has no `address`.
struct neighbour_entry {
    int interface_index = 0;
    ip_address address;
    mac_address mac{};
    std::uint32_t age = 0;  // since it was last confirmed, in ticks
    bool is_self = false;   // the interface itself accepts this further address, as for a macvlan
};

struct link_options {
    std::optional<bool> up;
    std::optional<std::uint32_t> mtu_bytes;
    std::optional<std::uint32_t> queue_packets;
};

struct interface_address {
    int interface_index = 0;
    std::string interface;
    ip_address address;
    std::uint8_t prefix_bits = 0;
    bool is_dynamic = false;    // IPv6 has chosen it by itself, so it is no virtual IP
    bool is_tentative = false;  // it has not passed IPv6's check for duplicates
    bool is_leased = false;     // by DHCP, so it can end with the carrier, or during an outage
};

struct qdisc_info {
    std::string kind;                 // empty: no queue discipline
    std::uint32_t limit_packets = 0;  // for pfifo only
};

// A route to the address of one peer on a ring, marked with route_protocol.
struct host_route {
    ip_address destination;
    bool guard = false;  // a guard route (see guard_metric), not a route via the interface
    int interface_index = 0;
};

// A route to a prefix, as set up for [[route]].
struct prefix_route {
    ip_prefix destination;
    std::optional<ip_address> gateway;
    int interface_index = 0;
    std::optional<ip_address> source;
    std::uint32_t mtu_bytes = 0;  // 0: use the interface's MTU
    std::uint32_t metric = 0;     // IPv6: at least 1
    std::uint32_t table_id = 0;   // 0: the main table
    bool operator==(const prefix_route&) const = default;
};

// A rule that leads packets to one of our tables, or keeps them from it; see ip-rule(8).
struct routing_rule {
    enum class action {
        look_up,      // in table_id; matches only packets that this host sends itself
        prefer_main,  // the same in the main table
        look_up_all,  // in table_id, also for forwarded packets
        skip,         // continues at peer_priority_last
        none,
    };
    ip_family family = ip_family::none;
    std::uint32_t priority = 0;
    action what = action::none;
    std::optional<ip_prefix> source{};
    std::uint8_t protocol = 0;  // 0: any
    // The first and the last port, at most 65534; zeros: any, and also a lookup without ports.
    std::pair<std::uint16_t, std::uint16_t> destination_ports{};
    std::pair<std::uint16_t, std::uint16_t> source_ports{};
    std::optional<std::uint32_t> mark{};  // within peer_mark_mask
    std::uint32_t table_id = peer_table_id;
    std::optional<ip_address> destination{};
    bool operator==(const routing_rule&) const = default;
};

// How the kernel would reach an address.
struct way_to {
    int interface_index = 0;
    bool on_link = false;                // the address is reached without a gateway
    std::optional<ip_address> source{};  // what a socket without an address gets
    std::optional<ip_address> gateway{};
};

// The routing table entry that the kernel would use for an address.
struct route_entry {
    std::uint8_t prefix_bits = 0;
    bool is_unicast = false;  // false for a route to one of the host's own addresses
    bool is_ours = false;     // diskhbd added this entry for a [[route]]
};

// Functions return 0 or an errno value. Only the constructor throws (setup_error).
class netlink {
  public:
    netlink();
    ~netlink();
    netlink(const netlink&) = delete;
    netlink& operator=(const netlink&) = delete;

    // From now on, a request that takes too long begins a stall, in which all requests fail with
    // ETIMEDOUT and all lists are empty. netlink_thread.hpp describes these three functions.
    // stall() counts from the kernel's last word, since a long dump is no sign of a driver that
    // hangs.
    void limit_waiting(std::chrono::milliseconds request, std::chrono::milliseconds total);
    void recover();
    std::optional<std::chrono::nanoseconds> stall() const;

    // Returns ENODEV if there is no such interface.
    int find_link(const std::string& name, link_info& found);
    // All interfaces; empty if the kernel has not answered.
    std::vector<link_info> links();
    int read_links(std::vector<link_info>& found);
    int set_link(int index, const link_options& settings);
    // Disables the IPv6 link-local address, and with it router solicitations on the ring.
    int disable_address_generation(int index);

    // Sets rp_filter of the interface to 2. The kernel uses the higher of this value and that of
    // net.ipv4.conf.all (ip-sysctl.rst).
    int loosen_reverse_path_filter(int index);

    // The addresses of all interfaces; empty if the kernel has not answered.
    std::vector<interface_address> addresses();
    // The same without the names of the interfaces.
    int read_addresses(std::vector<interface_address>& found);
    // Adds the address as /32 or /128. Returns EEXIST if it already exists.
    int add_address(int index, const ip_address& address);
    int remove_address(int index, const ip_address& address, std::uint8_t prefix_bits);

    // Returns EEXIST if there is a route to this address already.
    int add_route(const host_route& route, const ip_address& source);
    int remove_route(const host_route& route);
    // All routes marked with route_protocol, for both IP versions.
    std::vector<host_route> own_routes();

    // Inserts the route before others with the same prefix and metric. Returns EEXIST if an
    // identical route exists.
    int add_prefix_route(const prefix_route& route);
    int remove_prefix_route(const prefix_route& route);
    // All routes set up for [[route]], in all tables and for both IP versions.
    std::vector<prefix_route> prefix_routes();

    // Returns EEXIST if the rule exists.
    int add_rule(const routing_rule& rule);
    int remove_rule(const routing_rule& rule);
    // Removes all rules that are marked with carried_protocol; those that look up a table go first.
    void remove_own_rules();
    // Whether another program has a rule among or before those for `peers`.
    bool has_foreign_peer_rules();

    // Returns ENETUNREACH or a similar error if there is no route. With `tcp_source`, looks up the
    // route for a TCP connection from this address of the host, or from an unbound socket if the
    // address is all zeros.
    int find_way(const ip_address& destination, way_to& found,
                 const std::optional<ip_address>& tcp_source = {});
    int find_entry(const ip_address& destination, route_entry& found);
    // Unicast routes in the main table, except those set up for [[route]]. For a route with
    // multiple next hops, interface_index is 0.
    std::vector<prefix_route> foreign_routes(ip_family family);

    // Appends those with a unicast MAC address.
    int read_neighbours(ip_family family, std::vector<neighbour_entry>& found);
    // Appends the further unicast addresses that the interface itself accepts.
    int read_further_macs(int index, std::vector<neighbour_entry>& found);
    // One entry of `bridge fdb`; ENOENT if there is none. A dump of a large table takes seconds.
    int find_bridge_entry(int bridge_index, const mac_address& mac, std::uint16_t vlan_id,
                          neighbour_entry& found);
    // The VLAN that the bridge's own untagged packets belong to; 0 if it has none.
    int find_untagged_vlan(int bridge_index, std::uint16_t& found);
    // Each next hop of the unicast routes in all tables, except those set up by diskhbd. They may
    // be millions, so none is stored, and after an error `take` has seen only a part.
    int read_gateway_routes(const std::function<void(const prefix_route&)>& take);

    // The hosts for whose MAC addresses packets wait on this interface.
    std::vector<ip_address> unresolved_neighbours(int index);
    int remove_neighbour(int index, const ip_address& address);

    // By interface: "ingress", or "clsact", with which tc(8) can filter both directions.
    std::map<int, std::string> ingress_qdiscs();
    // Lets a BPF program decide on all incoming packets of an interface without such a qdisc.
    int add_ingress_program(int index, int program_fd);
    qdisc_info root_qdisc(int index);
    int set_pfifo(int index, std::uint32_t limit_packets);

  private:
    using message_handler = std::function<void(const nlmsghdr&)>;
    // Sends the request, and reads until the acknowledgement or the end of the dump.
    int talk(nlmsghdr& request, const message_handler& handler = [](const nlmsghdr&) {});
    // Like talk(), but the handler gets a whole dump or nothing. Repeats a dump that is
    // interrupted because its objects change meanwhile (NLM_F_DUMP_INTR).
    int dump(nlmsghdr& request, const message_handler& handler);
    int talk_on_this_thread(nlmsghdr& request, const message_handler& handler);
    int read_reply(const message_handler& handler);
    // Calls the handler for each routing rule of IPv4 and IPv6.
    void for_each_rule(const message_handler& handler);
    // The same for each route that is marked with `protocol`.
    void for_each_route(std::uint8_t protocol, const message_handler& handler);

    mnl_socket* socket_ = nullptr;
    std::uint32_t sequence_ = 0;
    std::vector<char> buffer_;
    std::atomic<std::chrono::steady_clock::time_point> heard_at_{};
    std::shared_ptr<netlink> of_thread_;      // others read only its heard_at_
    std::unique_ptr<netlink_thread> thread_;  // null until limit_waiting()
};

}  // namespace diskhb::net
