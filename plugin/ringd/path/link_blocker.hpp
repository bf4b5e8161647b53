// SPDX-License-Identifier: BSD-3-Clause
// Makes network links look dead to knet, by the nftables table inet diskhb_avoid. A block lasts for
// `lifetime` after the call that asked for it, whatever becomes of this process. A thread talks to
// the kernel, so no call waits. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::ringd {

struct blocked_link {
    net::ip_address address;  // of the other node
    std::uint16_t port = 0;
    // An ICMP error takes the link down at once. But it may also fail knet's next packet to any
    // other node, so packets are otherwise only dropped.
    bool is_rejected = false;
    bool operator==(const blocked_link&) const = default;
};

class link_blocker {
  public:
    static constexpr std::chrono::milliseconds lifetime{800};
    static constexpr std::chrono::milliseconds renewal{200};
    static constexpr std::chrono::seconds error_lifetime{30};

    link_blocker();
    ~link_blocker();  // does not wait
    link_blocker(const link_blocker&) = delete;
    link_blocker& operator=(const link_blocker&) = delete;

    // Blocks these links, and no others. Must be repeated at least every `renewal`.
    void block(std::vector<blocked_link> links);
    // Why a block has failed within error_lifetime; usually empty.
    std::string error() const;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
};

}  // namespace diskhb::ringd
