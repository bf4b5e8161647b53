// SPDX-License-Identifier: BSD-3-Clause
// Chooses this node's own address in each of its subnets, and remembers it through a fault. A pure
// state machine, which counts steps of 100 ms; not thread-safe.
#pragma once

#include <set>
#include <string>

#include "plugin/net/ports.hpp"
#include "plugin/traffic/peers/subnet_list.hpp"

namespace diskhb::traffic {

struct own_subnet {
    subnet_entry entry;
    std::string interface;
    int interface_index = 0;
    bool is_inner = false;  // a bridge without a NIC, as for containers
    bool is_present = false;
    bool is_unplugged = false;  // the interface is up, but has no carrier
    unsigned steps_left = 0;    // until a missing address is forgotten
};

class own_subnets {
  public:
    // An address that goes while all is well was removed on purpose. It is forgotten before its
    // probes count as lost, but after a fault that took it away would have shown.
    static constexpr unsigned forget_after = 5;
    // After a fault, a network manager needs time to add the address again.
    static constexpr unsigned await_for = 300;

    // `configured`: this node's addresses in the nodelist and in peer_addresses. `left_out`:
    // interfaces.
    void take(const net::host_ports& host, const std::set<net::ip_address>& configured,
              const std::set<std::string>& left_out);
    // `is_calm`: no configured network to a living node is in doubt. Returns whether it has
    // forgotten an address; take() may then find another one.
    bool step(bool is_calm);
    // What an earlier diskhbd has known.
    void remember(const subnet_entry& entry, const std::string& interface);

    const std::vector<own_subnet>& all() const noexcept { return all_; }
    subnet_list list() const;

  private:
    void adopt(const net::interface_address& address, const net::host_ports& host);

    std::vector<own_subnet> all_;
    bool is_incomplete_ = false;
};

}  // namespace diskhb::traffic
