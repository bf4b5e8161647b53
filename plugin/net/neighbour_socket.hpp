// SPDX-License-Identifier: BSD-3-Clause
// Asks hosts on a link for their MAC addresses, which no host can refuse. The kernel's own table is
// not used for that, since a failed question would delete an entry that connections need. Never
// blocks; needs CAP_NET_RAW. Not thread-safe.
#pragma once

#include "base/owned_fd.hpp"
#include "plugin/net/neighbour_packet.hpp"

namespace diskhb::net {

// A host whose answer shows that a port works.
struct witness {
    int interface_index = 0;
    ip_address address;
    station asker;
    bool operator==(const witness&) const = default;
};

class neighbour_socket {
  public:
    neighbour_socket();

    // Returns false if this process may not ask.
    bool ask(const witness& whom);
    // The answers that have come since the last call, also to the kernel's questions.
    std::vector<station> answers();

  private:
    owned_fd arp_;
    owned_fd discovery_;
};

}  // namespace diskhb::net
