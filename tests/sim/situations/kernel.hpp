// SPDX-License-Identifier: BSD-3-Clause
// What the kernel of one node would tell diskhbd: links, addresses, routes and neighbours.
#pragma once

#include "addresses.hpp"
#include "manager.hpp"
#include "plugin/net/network_use.hpp"

namespace diskhb::situations {

class kernel {
  public:
    kernel(const stage& at, const wiring& wires, const manager& services, unsigned node)
        : at_(at), wires_(wires), services_(services), node_(node) {}

    // Whether a link or an address has changed since the last call.
    bool has_news();
    // Whether netlink does not answer.
    bool hangs() const;
    net::host_network tables() const;
    std::optional<net::way_to> way_to(const net::ip_address& destination) const;
    // The one that has the addresses.
    int interface_of(unsigned network) const;
    std::string interface_name(unsigned network) const;

  private:
    bool has_cable_to(unsigned other, unsigned mesh) const;
    std::string port_name(unsigned network) const;
    void add_own_address(unsigned network, int index, net::host_network& found) const;
    int add_links(unsigned network, net::host_network& found) const;
    void add_mesh(unsigned network, net::host_network& found) const;
    void add_services(int index, net::host_network& found) const;
    void add_neighbours(unsigned network, int index, net::host_network& found) const;

    const stage& at_;
    const wiring& wires_;
    const manager& services_;
    address_plan plan_{at_.the, wires_};
    unsigned node_;
    std::uint64_t shown_ = 0;
};

}  // namespace diskhb::situations
