// SPDX-License-Identifier: BSD-3-Clause
// Notices whether packets of one protocol from another host arrive on an interface and pass this
// host's firewall (raw(7)). It takes nothing from their receiver. Not thread-safe.
#pragma once

#include "base/owned_fd.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

class host_listener {
  public:
    enum class protocol { echo, tcp, udp };
    struct way {
        int interface_index = 0;
        ip_address own;
        ip_address other;
        bool operator==(const way&) const = default;
    };

    explicit host_listener(protocol kind) : kind_(kind) {}

    // Whether one has arrived since the last call. The first call begins to listen.
    bool has_heard(const way& wanted);
    void close() { socket_ = owned_fd(); }
    // For protocol::echo. It leaves by the interface, wherever the route leads.
    void ping() const;

  private:
    void open();
    bool drain() const;

    protocol kind_;
    way way_;
    owned_fd socket_;
};

}  // namespace diskhb::net
