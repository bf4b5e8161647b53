// SPDX-License-Identifier: BSD-3-Clause
// Ends the effect of the routes of `peers` if diskhbd freezes. An IPv4 route cannot expire, but an
// element of an nftables set can. While that element is missing, the table inet diskhb_peers marks
// the packets for the ring's interface, the kernel routes them again, and a rule leads the mark
// past our routes. Without nftables, the routes work all the same. A thread talks to the kernel, so
// no call waits. Main thread only.
#pragma once

#include <chrono>
#include <memory>
#include <string>

namespace diskhb::ringd {

class peer_expiry {
  public:
    static constexpr std::chrono::milliseconds lifetime{900};

    peer_expiry();
    ~peer_expiry();  // does not wait
    peer_expiry(const peer_expiry&) = delete;
    peer_expiry& operator=(const peer_expiry&) = delete;

    // Keeps the routes over this interface in effect for `lifetime`. Empty: there are none, and the
    // table is removed.
    void renew(const std::string& interface);
    // Why the routes could not be made to expire when that was last tried; usually empty.
    std::string error() const;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
    bool may_have_table_ = true;
};

}  // namespace diskhb::ringd
