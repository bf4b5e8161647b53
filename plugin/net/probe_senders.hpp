// SPDX-License-Identifier: BSD-3-Clause
// Chooses the source address of each probe, when it is sent. Other hosts learn from it where that
// address is, so it must not be one that has moved to another node. Not thread-safe.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

class probe_senders {
  public:
    // `present`: all addresses of this host. One of `fixed` cannot move, so it is kept when its
    // interface loses it.
    void take(const std::vector<interface_address>& present, const std::set<ip_address>& fixed);

    // A fixed address, or else one that the interface has now. The target's subnet comes first,
    // since routers ignore other senders.
    std::optional<ip_address> toward(int interface_index, const ip_address& target) const;
    // For ARP and neighbour discovery; the latter prefers the link-local address.
    std::optional<ip_address> asking_for(int interface_index, const ip_address& target) const;

  private:
    std::vector<interface_address> addresses_;
    std::set<ip_address> fixed_;
};

}  // namespace diskhb::net
