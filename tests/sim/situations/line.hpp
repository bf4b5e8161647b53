// SPDX-License-Identifier: BSD-3-Clause
// A situation, and the record of one run of it. Plain values; tests/lab/situations/README.md
// explains the keys. Nodes, networks and services are known by their index.
#pragma once

#include <boost/describe/enum.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace diskhb::situations {

using time = std::chrono::milliseconds;  // since the first fault
using namespace std::chrono_literals;

inline constexpr unsigned nodes_most = 8;
inline constexpr unsigned networks_most = 5;

// The words of a line, with `_` for `-`.
// clang-format off
BOOST_DEFINE_ENUM_CLASS(cluster_kind, plain, qnetd, tie_breaker)
BOOST_DEFINE_ENUM_CLASS(stonith_kind, on, delayed, off, fabric, aside)
BOOST_DEFINE_ENUM_CLASS(shape_kind, plain, bridge, ipv6, mesh)
BOOST_DEFINE_ENUM_CLASS(nics_kind, apart, trunk)
BOOST_DEFINE_ENUM_CLASS(gateway_kind, plain, absent, mute, limited, each_room, first_hop, routed)
BOOST_DEFINE_ENUM_CLASS(switch_kind, plain, guarding, proxy_arp, cloud)
BOOST_DEFINE_ENUM_CLASS(server_kind, host, container, bare, guest, sr_iov)
BOOST_DEFINE_ENUM_CLASS(place_kind, near, far, room)
BOOST_DEFINE_ENUM_CLASS(rule_kind, none, preferred, ping, apart)
BOOST_DEFINE_ENUM_CLASS(sensor_kind, sound, no_probes, stale, blind)
BOOST_DEFINE_ENUM_CLASS(change_kind, none, stonith, link, node)
BOOST_DEFINE_ENUM_CLASS(drops_kind, all, ip, udp, corosync, tcp)
BOOST_DEFINE_ENUM_CLASS(way_kind, both, in, out)
// `switch_off` is the word "switch".
BOOST_DEFINE_ENUM_CLASS(fault_kind, cable, flap, silent, firewall, peer, loss, light_loss, probes,
    address, lease, switch_off, switch_by_port, switch_late, switch_hangs, router, shutdown, death,
    pause, lun, stall, cable_and_lun, diskhbd)
// clang-format on

struct fault {
    fault_kind kind = fault_kind::cable;
    unsigned networks = 0;  // a bit for each
    bool is_of_uplink = false;
    unsigned node = 0;
    time begin{0};
    time end{0};

    bool lasts(time now) const noexcept { return now >= begin && now < end; }
};

struct service {
    std::string name;
    time start{0};
    time stop{0};
    bool needs_network = false;
    bool is_database = false;
};

struct line {
    std::uint64_t chance = 0;
    bool has_trace = false;

    unsigned nodes = 2;
    cluster_kind cluster = cluster_kind::plain;
    time token{3000};
    stonith_kind stonith = stonith_kind::on;
    std::optional<unsigned> favourite;

    std::vector<std::string> networks;
    std::vector<unsigned> links;
    std::optional<unsigned> default_route;
    std::optional<unsigned> tools;
    shape_kind shape = shape_kind::plain;
    nics_kind nics = nics_kind::apart;
    unsigned room = 0;
    gateway_kind gateway = gateway_kind::plain;
    switch_kind switches = switch_kind::plain;
    std::optional<time> addresses_last;  // without a carrier, under a network manager
    // It removes the virtual IPs too; systemd-networkd removes only its own addresses.
    bool has_network_manager = false;
    bool has_leases = false;

    // The rest of the line describes the cluster after the change.
    change_kind change = change_kind::none;
    time changed_at{0};

    server_kind server = server_kind::host;
    unsigned serves_on = 0;
    std::vector<place_kind> places;
    rule_kind rule = rule_kind::none;
    std::vector<service> services;
    bool watches_carrier = false;  // the agent of the virtual IPs
    bool has_broken_spare = false;
    time first_monitor{2000};

    bool has_relay = false;
    bool has_blip = false;
    sensor_kind sensor = sensor_kind::sound;
    std::vector<fault> faults;
    drops_kind drops = drops_kind::all;
    way_kind way = way_kind::both;
    time late{5000};
    time down{1700};
    time up{700};

    time consensus() const noexcept { return token * 6 / 5; }
    bool has_virtual_ip() const noexcept {
        return server == server_kind::host || server == server_kind::container;
    }
    bool has_guests() const noexcept {
        return server == server_kind::guest || server == server_kind::sr_iov;
    }
};

struct connection_loss {
    time begin{0};
    time end{0};
    double share = 1;  // of the packets
};

// The members of Phase in tests/lab/situations/outcome.py.
struct run_record {
    std::map<std::string, std::vector<std::pair<time, time>>> outages;
    std::map<std::string, double> scattered_s;
    std::vector<std::string> down;
    std::map<std::string, std::vector<connection_loss>> between;
    std::vector<std::pair<time, time>> absences;
    std::vector<std::string> fenced;
    std::map<std::string, time> asked;
    std::map<std::string, time> parted;
    std::map<std::string, std::vector<std::string>> places;
    std::map<std::string, time> twice;
    std::vector<std::string> left_twice;
    std::vector<std::string> stuck;
    std::vector<std::string> amiss;
    bool has_carried = false;  // the ring has carried a split
    // What n1 has said of each fault beforehand: whether nothing moves, and why.
    std::map<std::string, std::pair<bool, std::string>> forecast;
    std::vector<std::string> trace;
};

}  // namespace diskhb::situations
