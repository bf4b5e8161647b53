// SPDX-License-Identifier: BSD-3-Clause
// Keeps the widest routes of each interface and IP version, so that the full table of a router
// costs neither memory nor time in each step of the sensor. No I/O; not thread-safe.
#pragma once

#include <set>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

class widest_routes {
  public:
    static constexpr std::size_t kept_most = 1000;

    void add(const prefix_route& route);
    // Routes of one width keep their order.
    std::vector<prefix_route> all() const;
    // The interfaces that have more.
    const std::set<int>& abridged() const noexcept { return abridged_; }

  private:
    using by_bits = std::multimap<std::uint8_t, prefix_route>;

    std::map<std::pair<int, ip_family>, by_bits> kept_;
    std::set<int> abridged_;
};

}  // namespace diskhb::net
