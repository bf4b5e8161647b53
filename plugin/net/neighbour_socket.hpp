// SPDX-License-Identifier: BSD-3-Clause
// Asks hosts on a link for their MAC addresses, which no host can refuse. The kernel's own table is
// not used for that, since a failed question would delete an entry that connections need. Never
// blocks; needs CAP_NET_RAW. Not thread-safe.
#pragma once

#include "base/owned_fd.hpp"
#include "plugin/net/neighbour_packet.hpp"

namespace diskhb::net {

class neighbour_socket {
  public:
    neighbour_socket();

    bool may_ask() const noexcept { return static_cast<bool>(arp_); }
    // The asker must have an address: a probe for duplicates could make a host that is starting
    // give up its own.
    void ask(int interface_index, const station& asker, const ip_address& whom);
    // The answers that have come since the last call, also to the kernel's questions, each with
    // the index of its interface.
    std::vector<std::pair<int, station>> answers();

  private:
    owned_fd arp_;
    owned_fd discovery_;
};

}  // namespace diskhb::net
