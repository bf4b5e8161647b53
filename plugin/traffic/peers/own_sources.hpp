// SPDX-License-Identifier: BSD-3-Clause
// Decides from which of this node's addresses `peers` may carry traffic, and so which of them the
// ring's interface may hold. A pure state machine, which counts steps of 100 ms; not thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>

#include "plugin/net/ports.hpp"

namespace diskhb::traffic {

enum class source_state {
    unknown,    // the host has not been read yet
    present,    // on an interface of the host
    unplugged,  // it has gone with the carrier
    // It has left an interface with a carrier, as when a lease ends, and stays so until the host
    // has it again. If the ring's interface held it, the host would answer for it on the network.
    missing,
};

constexpr bool may_hold(source_state state) noexcept {
    return state == source_state::present || state == source_state::unplugged;
}

class own_sources {
  public:
    // When the carrier returns, a network manager has so long to add the address again.
    static constexpr unsigned await_for = 30;

    // `host` lacks the addresses of the rings' interfaces. `of_links`: those among `all` that are
    // in the nodelist. Any other that this host has never had may be a mistake, and another host's.
    void take(const net::host_ports& host, const std::set<net::ip_address>& all,
              const std::set<net::ip_address>& of_links);
    // Returns whether it has given an address up.
    bool step();
    source_state state_of(const net::ip_address& address) const;

    // For the next diskhbd: lines of "home ADDRESS 0 INTERFACE" and of "gone ADDRESS 0 -".
    std::string record() const;
    void remember_home(const net::ip_address& address, const std::string& interface);
    void remember_gone(const net::ip_address& address);

  private:
    struct source {
        source_state state = source_state::unknown;
        bool was_seen = false;
        std::set<std::string> homes{};  // its last interfaces
        bool has_carrier = false;       // one of them, since the address has gone
        unsigned steps_left = 0;        // with that carrier
    };

    std::map<net::ip_address, source> all_;
};

}  // namespace diskhb::traffic
