// SPDX-License-Identifier: BSD-3-Clause
// Looks for other signs of hosts whose probes are not answered. Without Corosync, only those can
// tell a lost network from a firewall that drops the probes. Main thread only.
#pragma once

#include <map>

#include "plugin/net/host_listener.hpp"
#include "plugin/ringd/path/network_watch.hpp"
#include "plugin/ringd/path/port_watch.hpp"
#include "plugin/ringd/peer/host_policy.hpp"

namespace diskhb::ringd {

class roll_call {
  public:
    // Call after each step of `ports`.
    void step(port_watch& ports, const network_findings& findings);
    host_signs signs_of(const net::ip_address& address) const;
    // False only on evidence, and a little before the probes call the network lost.
    bool is_reached(const network_finding& found) const;

  private:
    struct silent_host {
        host_signs signs;
        unsigned missed = 0;
        unsigned steps = 0;
        net::host_listener pings{net::host_listener::protocol::echo};
        net::host_listener tcp{net::host_listener::protocol::tcp};
        net::host_listener udp{net::host_listener::protocol::udp};

        void listen(const net::host_listener::way& way);
    };

    void call(port_watch& ports, const net::host_network& host,
              const std::vector<peer_path>& paths);

    std::map<net::ip_address, silent_host> silent_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::ringd
