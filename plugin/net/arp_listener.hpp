// SPDX-License-Identifier: BSD-3-Clause
// Hears who asks by ARP on any interface, for whatever address. Never blocks; needs CAP_NET_RAW.
// Not thread-safe.
#pragma once

#include <vector>

#include "base/owned_fd.hpp"
#include "plugin/net/neighbour_packet.hpp"

namespace diskhb::net {

class arp_listener {
  public:
    arp_listener();

    // Some of those since the last call, each with the index of its interface.
    std::vector<std::pair<int, station>> askers();

  private:
    owned_fd fd_;
};

}  // namespace diskhb::net
