// SPDX-License-Identifier: BSD-3-Clause
// Broadcasts a node's call sign in VLANs of a bridge's NIC, which the bridge passes only to guests.
// Each packet of that NIC meets its filter. Never blocks; needs CAP_NET_RAW. Not thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "base/owned_fd.hpp"

namespace diskhb::net {

struct vlan_call {
    std::uint16_t vlan_id = 0;
    std::uint32_t call_sign = 0;
    bool operator==(const vlan_call&) const = default;
};

class trunk_socket {
  public:
    explicit trunk_socket(int nic_index);

    void send(vlan_call call);
    // Those that have come since the last call.
    std::vector<vlan_call> heard();

  private:
    int nic_index_;
    owned_fd fd_;
};

}  // namespace diskhb::net
