// SPDX-License-Identifier: BSD-3-Clause
// Sends and receives the frames with call signs. On a bridge that filters VLANs, they must pass
// those of the guests. Meanwhile it also overhears ARP. Not thread-safe.
#pragma once

#include "plugin/net/arp_listener.hpp"
#include "plugin/net/frame_socket.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/sensor/question.hpp"
#include "plugin/sensor/vlan_hearing.hpp"

namespace diskhb::sensor {

class frame_exchange {
  public:
    explicit frame_exchange(net::netlink& kernel) : kernel_(kernel) {}

    // `host` may be null.
    void send(int interface_index, std::uint32_t call_sign, const net::host_network* host);
    // Call at each step.
    std::vector<answer> answers();

  private:
    static constexpr unsigned idle_steps_most = 10;

    // It exists only while frames are sent.
    struct trunk {
        net::trunk_socket socket;
        vlan_hearing hearing;
        std::uint16_t own_vlan_id = 0;  // of the bridge itself
        unsigned idle_steps = 0;
    };

    // Returns false if the kernel has not told the VLANs.
    bool open_trunk(int bridge_index, const net::host_network& host);

    net::netlink& kernel_;
    net::frame_socket frames_;
    std::optional<net::arp_listener> arp_;
    unsigned idle_steps_ = 0;
    std::map<int, trunk> trunks_;  // by the bridge's index
};

}  // namespace diskhb::sensor
