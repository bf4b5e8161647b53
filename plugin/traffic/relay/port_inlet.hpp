// SPDX-License-Identifier: BSD-3-Clause
// Hands a packet to the kernel as if it had arrived on a port, so that every firewall, NAT and
// reverse-path filter judges it as before. Only bpf_redirect() does that for a port without
// carrier. The program hangs on a TAP interface of its own, which disappears with the process.
#pragma once

#include "base/owned_fd.hpp"
#include "plugin/net/offload.hpp"
#include "plugin/net/ports.hpp"

namespace diskhb::traffic {

class port_inlet {
  public:
    // Gives up CAP_BPF afterwards, so call it before other threads start. obstacle() tells a
    // failure.
    explicit port_inlet(const std::string& ring_interface);

    // Thread-safe. `packet` is a valid IP packet.
    void deliver(int port_index, const net::mac_address& to, const net::mac_address& from,
                 const net::offloaded_packet& packet) const noexcept;
    // Why a packet would not fare as on the port itself, with the remedy; usually empty.
    std::string obstacle(net::netlink& kernel, const net::host_ports& host, int port_index) const;
    // See route_tunnel::release().
    void release() const noexcept;

  private:
    void set_up();

    std::string name_;
    owned_fd tap_;
    int index_ = 0;
    std::string error_;
};

}  // namespace diskhb::traffic
