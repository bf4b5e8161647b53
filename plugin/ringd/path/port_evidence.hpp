// SPDX-License-Identifier: BSD-3-Clause
// What routes and the relay know about single ports: their settings, and whether they have failed.
// Only the port itself can give evidence: no detour takes probes, ARP or neighbour discovery. Main
// thread only.
#pragma once

#include "plugin/ringd/choice/port_judge.hpp"
#include "plugin/ringd/path/path_service.hpp"

namespace diskhb::ringd {

struct port_facts {
    net::link_info link;
    bool has_carrier = true;                 // through bridges, bonds and VLANs
    std::vector<net::ip_address> addresses;  // now
    // A network manager takes these away with the carrier, so they outlast a fault.
    std::set<net::ip_address> fixed;  // this node's addresses in the cluster
    std::vector<net::prefix_route> routes;
    net::port_witnesses witnesses;
    // These are known only while the port is in doubt.
    port_verdict verdict = port_verdict::unknown;
    bool reaches_gateway = false;  // or, where there is none, another host outside the cluster
};

class port_evidence {
  public:
    // The arguments must outlive this object.
    port_evidence(port_watch& watch, const path_service& paths, net::netlink& kernel)
        : watch_(watch), paths_(paths), kernel_(kernel) {}

    // Call after each step of the watch.
    void step();
    const std::map<std::string, port_facts>& ports() const noexcept { return ports_; }
    // These cost packets, for as long as they are called in each step.
    void doubt(const std::string& port);
    answer_record ask(const std::string& port, const net::ip_address& host);

  private:
    struct questioning {
        answer_record record{};
        unsigned turn = 0;
        unsigned wanted_at = 0;
    };
    struct examination {
        port_signs signs{};
        questioning gateways{};
        questioning hosts{};
        std::uint32_t moved_bytes = 0;
        unsigned wanted_at = 0;
    };

    void read_ports(const net::host_network& host);
    void examine(port_facts& port, examination& state);
    bool question(const std::vector<net::witness>& whom, questioning& state);

    port_watch& watch_;
    const path_service& paths_;
    net::netlink& kernel_;
    std::map<std::string, port_facts> ports_;
    std::map<std::string, examination> doubts_;
    std::map<std::pair<std::string, net::ip_address>, questioning> hosts_;
    unsigned readings_ = 0;
    unsigned steps_ = 0;
};

}  // namespace diskhb::ringd
