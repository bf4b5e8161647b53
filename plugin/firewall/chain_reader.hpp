// SPDX-License-Identifier: BSD-3-Clause
// Reads the chains of nftables, which include those of iptables-nft, as far as needed to tell
// whether one can drop a packet of an interface. Not thread-safe.
#pragma once

#include <optional>
#include <string>

#include "plugin/firewall/netfilter_socket.hpp"

namespace diskhb::firewall {

struct hooked_chain {
    std::string table;
    std::string name;
    std::string type;
    std::uint8_t family = 0;
    bool drops_by_policy = false;
    bool has_rules = false;
    std::optional<std::uint32_t> hook;
    std::vector<std::string> devices;  // a newer kernel may name only the start
};

class chain_reader {
  public:
    // Unset if the kernel does not tell.
    std::optional<std::vector<hooked_chain>> chains();
    // False only if each rule drops nothing, or is for an interface that is not among these.
    bool may_drop(const hooked_chain& chain, const std::vector<std::string>& interfaces);

  private:
    bool dump(const netfilter_socket::request& asked, const std::function<void()>& begin,
              const std::function<void(const nlmsghdr&)>& on_entry);

    netfilter_socket kernel_;
};

}  // namespace diskhb::firewall
