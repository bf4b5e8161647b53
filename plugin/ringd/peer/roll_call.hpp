// SPDX-License-Identifier: BSD-3-Clause
// Asks other hosts by ARP or neighbour discovery. Without Corosync, only that can tell a lost
// network from a firewall that has dropped all probes since the start. An answer proves nothing,
// since a switch or a cloud may give it. Main thread only.
#pragma once

#include <map>
#include <vector>

#include "plugin/ringd/path/port_watch.hpp"

namespace diskhb::ringd {

class roll_call {
  public:
    // Call after each step of `ports`, with the paths that are in doubt.
    void step(port_watch& ports, const std::vector<peer_path>& paths);
    bool is_absent(const net::ip_address& address) const;

  private:
    std::map<net::ip_address, unsigned> unanswered_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::ringd
