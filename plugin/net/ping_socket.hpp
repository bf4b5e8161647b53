// SPDX-License-Identifier: BSD-3-Clause
// Pings hosts through a given interface, past all detours of diskhb. Needs CAP_NET_RAW, or a group
// in net.ipv4.ping_group_range. Never blocks; not thread-safe.
#pragma once

#include <vector>

#include "base/owned_fd.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

class ping_socket {
  public:
    struct ping {
        int interface_index = 0;
        ip_address other;
        std::uint32_t token = 0;  // the reply repeats it
    };

    explicit ping_socket(ip_family family);

    // The errno value with which the socket could not be opened, or 0.
    int error() const noexcept { return error_; }
    // Without CAP_NET_RAW, the kernel chooses the identifier.
    void send(const ping& request, const std::optional<ip_address>& sender,
              std::uint16_t identifier) const;
    // Sends a marked one into the route interface of the ring on `link`, and by no other way.
    void send_to_relay(const ping& request, const ip_address& sender, unsigned link) const;
    // Those that have come since the last call.
    std::vector<ping> replies() const;

  private:
    bool is_v4_;
    bool is_raw_ = true;
    std::uint64_t secret_;  // in the upper half of each nonce; other hosts cannot guess it
    owned_fd socket_;
    int error_ = 0;
};

}  // namespace diskhb::net
